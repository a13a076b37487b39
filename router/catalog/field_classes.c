/* The class of every field of the descriptors in catalog.proto: see fields.h. */
#include "fields.h"

#define MESSAGE(name) &sherd__v1__##name##__descriptor

static const struct message_classes messages[] = {
    {MESSAGE(table_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_REFERENCE, "database_id schema_id colocate_with colocate_later_id parent_id inherits"},
      {FIELD_TYPE, "of_type"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_SQL, "view_sql"},
      {FIELD_DERIVED_LINK, "partitions heirs referenced_by published"},
      {FIELD_COUNTER, "next_index_id referenced_by_count"},
      {FIELD_VERSION, "version"},
      {FIELD_LOCAL_TIME, "changed_at readable_since form_stamp detached_at rekeyed_at truncations"},
      {FIELD_JOB, "readable_job changing_job moving_job"},
      {FIELD_LOGGING, "is_logged"},
      {FIELD_RESERVATION, "moving_to moving_near read_only_for"},
      {FIELD_STORAGE, "colocate_index"},
      {FIELD_PLAIN, "name columns indexes constraints sharding hash_buckets partition_key "
                    "partition_bound options is_unlogged replica_identity hidden_primary_key "
                    "sources security_barrier security_invoker on_commit materialized "
                    "check_option statistics hash_columns policies triggers_disabled "
                    "row_security force_row_security index_code triggers"}}},
    {MESSAGE(column_desc),
     {{FIELD_REFERENCE, "sequence_id"},
      {FIELD_TYPE, "type collation domain"},
      {FIELD_SQL, "default_sql generated_sql"},
      {FIELD_ENCODED, "missing"},
      {FIELD_STORAGE, "rules"},
      {FIELD_PLAIN, "ordinal name typmod not_null has_default has_missing dropped "
                    "is_only_inherited options storage compression statistics attnum identity "
                    "is_virtual unicode_text compares_by_operator is_declared_virtual "
                    "has_lost_domain "
                    "not_null_name not_null_unproven not_null_no_inherit not_null_is_local"}}},
    {MESSAGE(index_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_REFERENCE, "parent_oid replaces_oid"},
      {FIELD_SQL, "where_sql"},
      {FIELD_LOCAL_TIME, "usable_from"},
      {FIELD_STORAGE, "index_id icu_major stemmer spatial_libraries vector_tree is_covering "
                      "is_colocated rules"},
      {FIELD_PLAIN, "name unique primary columns state options is_clustered is_replica_identity "
                    "method inverted is_incomplete exclude_method unicode_text constraint "
                    "compares_by_operator without_overlaps "
                    "nulls_not_distinct deferral primary_later hash_buckets hash_columns "
                    "included"}}},
    {MESSAGE(index_column),
     {{FIELD_TYPE, "collation"},
      {FIELD_STORAGE, "locale_version"},
      {FIELD_PLAIN, "ordinal desc locale nulls_first opclass opclass_options exclude_op "
                    "exclude_place"}}},
    {MESSAGE(constraint_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_REFERENCE, "ref_table_id parent_oid"},
      {FIELD_SQL, "check_sql"},
      {FIELD_STORAGE, "ref_index_id rules"},
      {FIELD_PLAIN, "name kind ordinals ref_ordinals on_delete on_update validated no_inherit "
                    "is_only_inherited match_full deferral set_ordinals not_enforced"}}},
    {MESSAGE(partition_key), {{FIELD_STORAGE, "rules"}, {FIELD_PLAIN, "strategy columns"}}},
    {MESSAGE(partition_column),
     {{FIELD_TYPE, "type collation"},
      {FIELD_SQL, "sql"},
      {FIELD_PLAIN, "attnum typmod opclass unicode_text compares_by_operator locale"}}},
    {MESSAGE(partition_bound), {{FIELD_PLAIN, "is_default values modulus remainder"}}},
    {MESSAGE(partition_value), {{FIELD_ENCODED, "row"}, {FIELD_PLAIN, "infinity"}}},
    {MESSAGE(view_source),
     {{FIELD_REFERENCE, "id"},
      {FIELD_PLAIN, "schema name columns used needs_key postgres_version"}}},
    {MESSAGE(truncation),
     {{FIELD_LOCAL_TIME, "since until usable_from"}, {FIELD_STORAGE, "index_ids"}}},
    {MESSAGE(statistics_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_REFERENCE, "schema_id"},
      {FIELD_SQL, "expression_sql"},
      {FIELD_PLAIN, "name ordinals kinds target"}}},
    {MESSAGE(policy_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_REFERENCE, "roles"},
      {FIELD_SQL, "using_sql check_sql"},
      {FIELD_PLAIN, "name command restrictive using_sources check_sources"}}},
    {MESSAGE(index_code),
     {{FIELD_REFERENCE, "routine_id"}, {FIELD_STORAGE, "fingerprint"}, {FIELD_PLAIN, "settings"}}},
    {MESSAGE(trigger_desc),
     {{FIELD_OWN_ID, "oid constraint_oid"},
      {FIELD_REFERENCE, "function_id from_table_id parent_oid"},
      {FIELD_SQL, "when_sql"},
      {FIELD_PLAIN, "name flags enabled ordinals arguments old_table new_table deferral"}}},
    {MESSAGE(published_table),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_REFERENCE, "publication_oid"},
      {FIELD_SQL, "filter_sql"},
      {FIELD_PLAIN, "ordinals filter_ordinals"}}},
    {MESSAGE(database_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_PLAIN, "locales is_template no_connections connection_limit name event_triggers "
                    "publications expires_at_us"}}},
    {MESSAGE(locales), {{FIELD_PLAIN, "lc_collate lc_ctype icu_locale has_ascii_search"}}},
    {MESSAGE(event_trigger_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_REFERENCE, "function_id"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_PLAIN, "name event enabled tags"}}},
    {MESSAGE(publication_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_PLAIN, "name all_tables actions via_root schemas widenings"}}},
    {MESSAGE(published_schema), {{FIELD_OWN_ID, "oid"}, {FIELD_REFERENCE, "schema_id"}}},
    {MESSAGE(schema_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_REFERENCE, "database_id"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_JOB, "changing_job"},
      {FIELD_PLAIN, "name temp_node temp_incarnation"}}},
    {MESSAGE(sequence_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_REFERENCE, "database_id schema_id owner_table"},
      {FIELD_TYPE, "type"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_COUNTER, "restarts"},
      {FIELD_PLAIN, "name start increment min max cache cycle owner_ordinal"}}},
    {MESSAGE(sequence_state),
     {{FIELD_RESERVATION, "ticket holder"}, {FIELD_PLAIN, "last called is_kept"}}},
    {MESSAGE(type_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_REFERENCE, "database_id schema_id subtype_diff template_oid"},
      {FIELD_TYPE, "base_type below collation"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_SQL, "default_sql"},
      {FIELD_PLAIN, "name kind labels locales typmod not_null has_default checks fields "
                    "search_mappings search_options"}}},
    {MESSAGE(type_label), {{FIELD_OWN_ID, "oid"}, {FIELD_PLAIN, "number name"}}},
    {MESSAGE(type_field), {{FIELD_TYPE, "type domain"}, {FIELD_PLAIN, "name typmod dropped"}}},
    {MESSAGE(search_mapping), {{FIELD_REFERENCE, "dictionary_oid"}, {FIELD_PLAIN, "token"}}},
    {MESSAGE(search_option), {{FIELD_PLAIN, "name value is_number"}}},
    {MESSAGE(routine_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_REFERENCE, "database_id schema_id language"},
      {FIELD_TYPE, "result_type result_domain"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_VERSION, "version"},
      {FIELD_PLAIN, "name kind params returns_set volatility is_strict is_security_definer "
                    "is_leakproof parallel cost rows settings body body_form statements "
                    "fixes_collations library aggregate operator_desc cast"}}},
    {MESSAGE(routine_param),
     {{FIELD_TYPE, "type domain"}, {FIELD_SQL, "default_sql"}, {FIELD_PLAIN, "name mode"}}},
    {MESSAGE(routine_statement), {{FIELD_SQL, "query_sql"}, {FIELD_PLAIN, "sources is_return"}}},
    {MESSAGE(aggregate_desc),
     {{FIELD_REFERENCE, "combine_id sort_operator_id"}, {FIELD_PLAIN, "plain moving"}}},
    {MESSAGE(aggregate_stage),
     {{FIELD_REFERENCE, "step_id inverse_id final_id"},
      {FIELD_TYPE, "state_type"},
      {FIELD_PLAIN, "state_space initial has_initial final_extra final_modify"}}},
    {MESSAGE(operator_desc),
     {{FIELD_REFERENCE, "function_id commutator_id negator_id"},
      {FIELD_PLAIN, "restrict_estimator join_estimator hashes merges"}}},
    {MESSAGE(cast_desc), {{FIELD_REFERENCE, "function_id"}, {FIELD_PLAIN, "context method"}}},
    {MESSAGE(extension_desc),
     {{FIELD_OWN_ID, "id"},
      {FIELD_REFERENCE, "database_id schema_id required"},
      {FIELD_ROLE, "owner_id owner_name"},
      {FIELD_PLAIN, "name yields version relocatable"}}},
    {MESSAGE(extension_member),
     {{FIELD_REFERENCE, "database_id extension_id object_id"},
      {FIELD_PLAIN, "class_id dump_order dump_condition privileges"}}},
    {MESSAGE(initial_privileges), {{FIELD_PLAIN, "column grants"}}},
    {MESSAGE(initial_grant), {{FIELD_PLAIN, "grantee grantor rights options"}}},
    {MESSAGE(extension_package), {{FIELD_PLAIN, "name control versions scripts text"}}},
    {MESSAGE(extension_control),
     {{FIELD_PLAIN, "version comment schema module_pathname required no_relocate relocatable "
                    "superuser trusted"}}},
    {MESSAGE(extension_script), {{FIELD_PLAIN, "source target start length"}}},
    {MESSAGE(rule_set), {{FIELD_PLAIN, "zones_version zones zones_id"}}},
    {MESSAGE(role_desc),
     {{FIELD_OWN_ID, "oid"},
      {FIELD_ROLE, "group_ids group_names admin_ids admin_names"},
      {FIELD_PLAIN, "name superuser login scram_verifier no_inherit create_role create_db "
                    "replication bypass_rls valid_until connection_limit is_limited options "
                    "login_source bindings groups_revoked_at chose_password dumped_groups "
                    "revoked_groups"}}},
    {MESSAGE(login_binding),
     {{FIELD_PLAIN, "provider subject issued_at expires_at may_be_superuser was_rejected"}}},
    {MESSAGE(membership_options),
     {{FIELD_ROLE, "role_id role_name grantor_id grantor_name"},
      {FIELD_PLAIN, "has_inherit inherit no_set follows_group"}}},
    {MESSAGE(access_desc),
     {{FIELD_REFERENCE, "object_id sub_id database_id"},
      {FIELD_PLAIN, "kind items settings knows_maintain"}}},
    {MESSAGE(acl_item), {{FIELD_REFERENCE, "grantee grantor"}, {FIELD_PLAIN, "rights options"}}},
    {MESSAGE(comment_desc),
     {{FIELD_REFERENCE, "object_id database_id"}, {FIELD_PLAIN, "class_id sub_id text pin"}}},
    {MESSAGE(pin_desc),
     {{FIELD_PLAIN, "statement outline query plan indexes pinned_by pinned_us"}}},
};

const struct message_classes *message_classes_of(const ProtobufCMessageDescriptor *type)
{
    for (size_t i = 0; i < sizeof(messages) / sizeof(*messages); i++) {
        if (messages[i].type == type) {
            return &messages[i];
        }
    }
    return NULL;
}

static bool is_among(const char *name, const char *names)
{
    for (const char *at = strstr(names, name); at != NULL; at = strstr(at + 1, name)) {
        if ((at == names || at[-1] == ' ') && strcspn(at, " ") == strlen(name)) {
            return true;
        }
    }
    return false;
}

bool field_is(const struct message_classes *message, const char *name, unsigned classes)
{
    for (const struct field_group *g = message->groups; g->names != NULL; g++) {
        if ((g->class & classes) != 0 && is_among(name, g->names)) {
            return true;
        }
    }
    return false;
}
