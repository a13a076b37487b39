"""The keys and descriptors in the metadata of a test's server, compared with the product's declarations of them."""
import contextlib
import functools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from nodes.test_damage import admin
from state_store import Database as LevelDB
from server import await_that, expect
from site_commands import PATIENCE_S

ROOT = pathlib.Path(__file__).resolve().parents[3]
KEY_TAG, REVISION_BYTES = b"mk", 8  # metadata/fsm.c

# The fields and the kinds of key that no feature has, by the reason.
UNCOVERED = {
    "Only a running schema change has them.":
        "BUCKET_REQUEST IndexDesc.replaces_oid IndexDesc.state SchemaDesc.changing_job TableDesc.changing_job TableDesc.moving_to "
        "TableDesc.moving_job TableDesc.moving_near TableDesc.readable_job",
    "Only a cluster before version 13 stores them; see test_upgrade.":
        "DatabaseDesc.owner_name EventTriggerDesc.owner_name ExtensionDesc.owner_name MembershipOptions.grantor_name "
        "MembershipOptions.role_name PublicationDesc.owner_name RoleDesc.admin_names RoleDesc.group_names RoutineDesc.owner_name "
        "SchemaDesc.owner_name SequenceDesc.owner_name TableDesc.owner_name TypeDesc.owner_name",
    "It needs a replication slot, which no carrier copies.": "TableDesc.rekeyed_at",
    "It takes many conflicts between transactions, and no carrier copies it.": "LESSON",
    "They need a directory or an issuer; see test_login_identity.":
        "LoginBinding.expires_at LoginBinding.issued_at LoginBinding.may_be_superuser LoginBinding.provider LoginBinding.subject "
        "MembershipOptions.follows_group RoleDesc.bindings RoleDesc.chose_password RoleDesc.dumped_groups RoleDesc.groups_revoked_at "
        "LoginBinding.was_rejected RoleDesc.login_source RoleDesc.revoked_groups",
    "It needs nodes in several regions.": "SequenceState.is_kept",
    "It needs a subscription with a live source.": "TableDesc.read_only_for",
    "The test could not look into such a database.": "DatabaseDesc.no_connections",
}


@functools.cache
def factory():
    protos = ROOT / "api/proto"
    files = subprocess.run(["protoc", "-I", protos, "--include_imports", "-o", "/dev/stdout", *protos.glob("sherd/v1/*.proto")],
                           check=True, capture_output=True).stdout
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(files).file:
        pool.Add(file)
    return message_factory.MessageFactory(pool)


def message(name):
    return factory().GetPrototype(factory().pool.FindMessageTypeByName(f"sherd.v1.{name}"))


class Kind:
    """A row of metadata/key_kinds.h."""

    def __init__(self, row):
        self.name, prefix = re.match(r'(\w+), "(.*?)"', row).groups()
        self.prefix = prefix.encode().decode("unicode_escape").encode()
        self.has_database = bool(re.search(r"\b(OBJECT|DATABASE)\(", row))
        is_descriptor = re.search(r"(HOLDS|SLOTS), COPIED", row)
        in_branch = re.search(r'COPIED\("(.*?)", \S+ COPIED', row)
        self.noun = in_branch[1] if in_branch and self.has_database else None
        self.type = is_descriptor and message(re.search(r"MESSAGE\((\w+)", row)[1].title().replace("_", ""))


@functools.cache
def kinds():
    header = (ROOT / "metadata/include/metadata/key_kinds.h").read_text()
    return [Kind(row) for row in re.findall(r"^    X\((.*(?:\n      .*)*)", header, re.M)]


def kind_of(key):
    matches = [k for k in kinds() if key.startswith(k.prefix)]
    expect(matches, f"the key {key} has no row in key_kinds.h")
    return max(matches, key=lambda k: len(k.prefix))


def keys(site):
    """With their values. They come from a copy of the node's store, because no request returns all kinds."""
    process = site.nodes.process
    admin(site.nodes, "Flush")  # An unchanged LevelDB cannot read the write-ahead log.
    with tempfile.TemporaryDirectory() as folder:
        process.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, process.pid, os.WSTOPPED)
            shutil.copytree(f"{site.nodes.data}/state", f"{folder}/state")
        finally:
            process.send_signal(signal.SIGCONT)
        with contextlib.closing(LevelDB(f"{folder}/state")) as store:
            return {k.removeprefix(KEY_TAG): v[REVISION_BYTES:] for k, v in store.items() if k.startswith(KEY_TAG)}


def await_none(find, what):
    """Background work writes and removes some keys."""
    await_that(lambda: not find(), lambda: f"{what}: {sorted(find())}", PATIENCE_S, interval=1)


def expect_only(site, before):
    roles = site.sql("SELECT oid FROM pg_roles UNION SELECT 6337")  # pg_maintain is hidden as PostgreSQL 15.
    stay = before.keys() | {b"typeuse/" + oid.to_bytes(4) for oid, in roles}

    def left():
        return [k for k in keys(site).keys() - stay if kind_of(k).has_database or kind_of(k).name in {"PAST", "WIPE", "TRUNCATED"}]
    await_none(left, "these keys remain")


def declared_fields(descriptor):
    for field in descriptor.fields:
        yield f"{descriptor.name}.{field.name}"
        if field.message_type:
            yield from declared_fields(field.message_type)


def set_fields(value):
    for field, content in value.ListFields():
        yield f"{value.DESCRIPTOR.name}.{field.name}"
        if field.message_type:
            for nested in content if field.label == field.LABEL_REPEATED else [content]:
                yield from set_fields(nested)


def expect_covered(site):
    wanted = {k.name for k in kinds() if k.has_database} | {f for k in kinds() if k.type for f in declared_fields(k.type.DESCRIPTOR)}
    excused = set(" ".join(UNCOVERED.values()).split())
    expect(excused <= wanted, f"UNCOVERED names what does not exist: {excused - wanted}")

    def missing():
        for key, value in keys(site).items():
            kind = kind_of(key)
            wanted.difference_update([kind.name], set_fields(kind.type.FromString(value)) if kind.type else [])
        return wanted - excused
    await_none(missing, "no feature stores these, so extend a file of features/, or give the reason in UNCOVERED")
