"""What the generator knows of a case's schema.

Objects (schemas, relations, columns, indexes) keep their identity for the whole case. All that a statement can change about them is in
one dictionary, Model.names, so that a rollback only has to put back an earlier copy of it. An object without a name does not exist.
"""
from collections import namedtuple

# A value of each kind that no stored value is below, for reading a whole index.
LOWEST = {"int": "-100000", "text": "''", "bool": "false", "time": "'1900-01-01'", "net": "'0.0.0.0/0'"}
SCHEMA_NAMES = ("s0", "s1", "s2")
CODE = "s9"  # the schema of functions and of the tables that only they write
ROLE = "tenant"

ForeignKey = namedtuple("ForeignKey", "columns parent targets")


class Schema:
    pass


class Column:
    """kind: a key of LOWEST; it stays when the type changes. base: the table's column that a view's column shows."""

    def __init__(self, kind, is_writable=True, base=None):
        self.kind, self.is_writable, self.base = kind, is_writable, base or self


class Term:
    """An expression over columns, as a format string."""

    def __init__(self, kind, template, *columns):
        self.kind, self.template, self.columns = kind, template, columns

    @property
    def is_column(self):
        return self.template == "{0}"


def term_of(column):
    return Term(column.kind, "{0}", column)


class Index:
    """Also stands for the primary key and for unique constraints."""

    def __init__(self, terms, predicate=None, is_unique=False, is_deferrable=False):
        self.terms, self.predicate, self.is_unique, self.is_deferrable = terms, predicate, is_unique, is_deferrable

    @property
    def columns(self):
        return [c for t in (*self.terms, self.predicate) if t for c in t.columns]

    @property
    def can_be_referenced(self):
        is_plain = not self.predicate and all(t.is_column for t in self.terms) and len(set(self.columns)) == len(self.terms)
        return self.is_unique and not self.is_deferrable and is_plain


class Relation:
    """kind: TABLE, VIEW, MATERIALIZED VIEW, SEQUENCE or DOMAIN. table: where the rows are that a write to it reaches."""

    def __init__(self, kind, table=None):
        self.kind, self.table = kind, table or self
        self.columns, self.indexes, self.foreign_keys = [], [], []
        self.primary_key = None
        self.partition_column, self.partitions = None, []
        self.bound = None  # of a partition
        self.is_hashed = False  # surely, while the next three say what may have happened
        self.is_host = self.is_guest = self.is_retyped = False  # co-location; another type of the first column
        self.rows = []  # as last read: dictionaries from column to text
        self.hot_rows = []  # a few of them, which the statements of an episode prefer


class Model:
    def __init__(self, uses_search_path):
        self.uses_search_path = uses_search_path
        self.names = {}  # object: its name; (relation, "schema"): its schema; (column, "type"): its type, if changed
        self.schemas, self.tables, self.views, self.materialized, self.sequences, self.domains = [], [], [], [], [], []

    def full_name(self, relation):
        return f"{self.names[self.names[relation, 'schema']]}.{self.names[relation]}"

    def name(self, relation):
        return self.names[relation] if self.uses_search_path else self.full_name(relation)

    def existing(self, objects):
        return [o for o in objects if self.names.get(o)]

    def columns(self, relation, kind=None):
        return [c for c in self.existing(relation.columns) if kind in (None, c.kind)]

    def writable(self, relation):
        return [c for c in self.columns(relation) if c.is_writable]

    def listed(self, columns):
        return ", ".join(self.names[c] for c in columns)

    def indexes(self, relation):
        """Those of its table whose columns the relation shows."""
        shown = {c.base for c in self.columns(relation)}
        return [i for i in self.existing(relation.table.indexes) if shown.issuperset(i.columns)]

    def text(self, term, relation=None, alias=""):
        """relation: a view whose names are to be used for the table's columns."""
        shown = {c.base: c for c in self.columns(relation)} if relation else {}
        return term.template.format(*(alias + self.names[shown.get(c, c)] for c in term.columns))

    def elements(self, index, relation=None):
        return ", ".join(self.text(t, relation) if t.is_column else f"({self.text(t, relation)})" for t in index.terms)

    def where(self, index, relation=None):
        return f" WHERE {self.text(index.predicate, relation)}" if index.predicate else ""

    def relations(self):
        return self.existing([*self.tables, *(p for t in self.tables for p in t.partitions), *self.views, *self.materialized])
