#!/usr/bin/python3
"""SQLAlchemy and Alembic (Debian's, or with --current conda-forge's): the ORM over PostgreSQL's own types, reflection, and what
reflection costs beside many tables."""
import enum
import time

import sqlalchemy as sa
from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from alembic.operations import Operations
from sqlalchemy import orm
from sqlalchemy.dialects import postgresql as pg

from harness import expect, expect_same, main
from together import REQUESTS, together

Base = orm.declarative_base()
Role = enum.Enum("Role", "reader writer")


class Author(Base):
    __tablename__ = "author"
    id = sa.Column(sa.Integer, primary_key=True)
    name = sa.Column(sa.String(40), nullable=False, unique=True, comment="in full")
    role = sa.Column(sa.Enum(Role), server_default="reader")
    facts = sa.Column(pg.JSONB, server_default="{}")
    nicks = sa.Column(pg.ARRAY(sa.Text))
    address = sa.Column(pg.INET)
    created = sa.Column(sa.DateTime(timezone=True), server_default=sa.func.now())
    posts = orm.relationship("Post", cascade="all, delete-orphan", order_by="Post.id")
    __table_args__ = (sa.Index("by_facts", facts, postgresql_using="gin"),)


class Post(Base):
    __tablename__ = "post"
    id = sa.Column(sa.BigInteger, sa.Identity(start=10), primary_key=True)
    author = sa.Column(sa.ForeignKey("author.id", ondelete="CASCADE", deferrable=True, initially="DEFERRED"))
    title = sa.Column(sa.Text, sa.CheckConstraint("title <> ''"))
    size = sa.Column(sa.Integer, sa.Computed("length(title)", persisted=True))
    __table_args__ = (sa.Index("long_ones", title, postgresql_where=size > 3, postgresql_include=["author"]),)


def connect(db):
    return sa.create_engine(db.url, poolclass=sa.pool.NullPool, future=True).connect()


def use_orm(connection):
    with orm.Session(connection) as s, s.begin():
        s.add_all([Author(name="ann", role=Role.writer, facts={"home": {"floor": 3}}, posts=[Post(title="one"), Post(title="three")]),
                   Author(name="bob")])
        s.flush()
        s.execute(pg.insert(Author).values(name="ann").on_conflict_do_update(
            index_elements=["name"], set_={"nicks": ["a"], "facts": Author.facts.concat({"new": True})}))
        s.expire_all()
        for condition in (Author.role > Role.reader, Author.facts["home", "floor"].as_integer() == 3, Author.facts.has_key("new"),
                          Author.facts.contains({"home": {}}), sa.any_(Author.nicks) == "a", Author.posts.any(Post.size == 5)):
            ann = s.query(Author).options(orm.joinedload(Author.posts)).filter(condition).one()
            expect((ann.role, [p.size for p in ann.posts]) == (Role.writer, [3, 5]), condition)


def reflected(connection):
    inspector = sa.inspect(connection)
    lines = [repr(inspector.get_enums())]
    for table in sorted(inspector.get_table_names()):
        lines.append(repr(inspector.get_pk_constraint(table)))
        for part in ("columns", "foreign_keys", "indexes", "unique_constraints", "check_constraints"):
            lines += map(repr, getattr(inspector, f"get_{part}")(table))
    return lines


def life(db):
    with connect(db) as c, c.begin():
        Base.metadata.create_all(c)
        Base.metadata.create_all(c)
        use_orm(c)
        context = MigrationContext.configure(c, opts={"compare_type": True, "compare_server_default": True})
        expect(not compare_metadata(context, Base.metadata), "Alembic finds something to change")
        c.exec_driver_sql("SET CONSTRAINTS ALL IMMEDIATE")
        op = Operations(context)
        op.add_column("post", sa.Column("likes", sa.Text, server_default="1", nullable=False))
        op.alter_column("post", "likes", server_default=None)
        op.alter_column("post", "likes", type_=sa.Integer, postgresql_using="likes::int", new_column_name="stars")
        op.create_unique_constraint(None, "post", ["title", "stars"])
        lines = reflected(c)
        Base.metadata.drop_all(c)
        return lines + reflected(c)


def sqlalchemy(servers):
    expect_same(life(servers.postgres("sqlalchemy")), life(servers.sherd("sqlalchemy")))


def concurrent(servers):
    def publish(engine, client, turn):
        with orm.Session(engine) as s, s.begin():
            author = s.query(Author).filter_by(name=str(turn % 2)).one_or_none() or Author(name=str(turn % 2))
            author.posts.append(Post(title=str(len(author.posts))))
            s.add(author)

    db = servers.sherd("concurrent")
    engines = [sa.create_engine(url, poolclass=sa.pool.NullPool, future=True) for url in servers.urls(db)]
    Base.metadata.create_all(engines[0])
    together(engines, publish)
    expect(db.query("SELECT count(DISTINCT (author, title)) FROM post") == [(REQUESTS,)], "two posts have one number")


def reflection_seconds(db, new_tables):
    db.psql("".join(f"CREATE TABLE t{i} (id serial PRIMARY KEY, name text UNIQUE, n int DEFAULT 1 CHECK (n > 0), up int REFERENCES t{i});"
                    f"COMMENT ON TABLE t{i} IS 'one of many';" for i in new_tables))
    with connect(db) as c:
        times = []
        for i in range(100):
            begin = time.monotonic()
            sa.Table(f"t{i}", sa.MetaData(), autoload_with=c)
            times.append(time.monotonic() - begin)
    return sorted(times)[25] * 100  # the lower quartile: other processes disturb it least


def reflection_cost(servers):
    db = servers.sherd("many")
    alone, among = reflection_seconds(db, range(100)), reflection_seconds(db, range(100, 1100))
    theirs = reflection_seconds(servers.postgres("many"), range(1100))
    said = f"100 tables: {alone:.2f} s alone, {among:.2f} s beside 1,000 others; PostgreSQL beside 1,000 {theirs:.2f} s"
    expect(among < 2 * alone, said)
    return said


if __name__ == "__main__":
    main(sqlalchemy, concurrent, reflection_cost)
