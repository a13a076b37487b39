#!/usr/bin/python3
"""pgvector's client library for Python, from conda-forge, with psycopg 3, SQLAlchemy and Django. It needs --current."""
import importlib.metadata

from harness import expect, main


def psycopg3(servers):
    import numpy as np
    import psycopg
    from pgvector import Bit, HalfVector, SparseVector
    from pgvector.psycopg import register_vector

    vectors = np.random.default_rng(1).standard_normal((1500, 8)).astype(np.float32)
    with psycopg.connect(servers.sherd("pgvector").url, autocommit=True) as c:
        c.execute("CREATE EXTENSION IF NOT EXISTS vector")
        register_vector(c)
        c.execute("CREATE TABLE items (id int PRIMARY KEY, v vector(8), h halfvec(3), s sparsevec(9), b bit(3), many vector[])")
        with c.cursor().copy("COPY items (id, v) FROM STDIN WITH (FORMAT BINARY)") as copy:
            copy.set_types(["int4", "vector"])
            for row in enumerate(vectors):
                copy.write_row(row)
        c.execute("CREATE INDEX ON items USING hnsw (v vector_l2_ops)")
        half, sparse = HalfVector([1.5, -2, 0]), SparseVector({0: 1, 8: -2.5}, 9)
        for mark, is_binary in ("%t", False), ("%b", True):
            c.execute(f"UPDATE items SET h = {mark}, s = {mark}, b = {mark}, many = {mark} WHERE id = 7",
                      (half, sparse, Bit("101"), [vectors[0], vectors[1]]))
            row = c.execute(f"SELECT id, v, h, s, many, b <~> {mark} FROM items ORDER BY v <-> {mark} LIMIT 3",
                            (Bit("100"), vectors[7]), binary=is_binary).fetchone()
            expect(row[0] == 7 and np.array_equal(row[1], vectors[7]) and row[2:4] == (half, sparse), row)
            expect(np.array_equal(row[4], vectors[:2]) and row[5] == 1, row)
        mean = c.execute("SELECT avg(v) FROM items").fetchone()[0]
        expect(np.allclose(mean, vectors.mean(axis=0), atol=1e-6), mean)
    return f"pgvector {importlib.metadata.version('pgvector')}"


def sqlalchemy(servers):
    import sqlalchemy as sa
    from pgvector.sqlalchemy import HALFVEC, VECTOR

    db = servers.sherd("pgvector_sqlalchemy")
    db.query("CREATE EXTENSION vector")
    engine = sa.create_engine(db.url.replace("postgresql:", "postgresql+psycopg:"))
    items = sa.Table("items", sa.MetaData(), sa.Column("id", sa.Integer, primary_key=True), sa.Column("v", VECTOR(3)))
    half = sa.func.cast(items.c.v, HALFVEC(3))
    sa.Index("by_v", items.c.v, postgresql_using="ivfflat", postgresql_with={"lists": 2}, postgresql_ops={"v": "vector_ip_ops"})
    sa.Index("by_half", half.label("half"), postgresql_using="hnsw", postgresql_ops={"half": "halfvec_l2_ops"})
    items.create(engine)
    with engine.begin() as c:
        c.execute(items.insert(), [{"v": v} for v in ([1, 1, 1], [2, 2, 2], [1, 1, 2])])
        for distance, order in (items.c.v.max_inner_product([1, 1, 1]), [2, 3]), (half.l2_distance([1, 1, 1]), [1, 3]):
            expect(c.scalars(sa.select(items.c.id).order_by(distance).limit(2)).all() == order, distance)
    expect(sa.inspect(engine).get_columns("items")[1]["type"].dim == 3, "the reflected type")
    engine.dispose()


def django(servers):
    import django as framework
    from django.conf import settings
    from django.db import connection, models

    db = servers.sherd("pgvector_django")
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": db.name, "USER": "sherd",
                                              "HOST": "127.0.0.1", "PORT": db.port}})
    framework.setup()
    from pgvector.django import CosineDistance, HnswIndex, VectorExtension, VectorField

    class Item(models.Model):
        v = VectorField(dimensions=3)

        class Meta:
            app_label = "shop"
            indexes = [HnswIndex(name="by_v", fields=["v"], m=16, ef_construction=64, opclasses=["vector_cosine_ops"])]

    with connection.schema_editor() as editor:
        VectorExtension().database_forwards("shop", editor, None, None)
        editor.create_model(Item)
    Item.objects.bulk_create(Item(v=v) for v in ([1, 0, 0], [0, 1, 0], [1, 1, 0]))
    near = Item.objects.alias(d=CosineDistance("v", [1, 0.1, 0])).filter(d__lt=0.5).order_by("d")[:5]
    expect([list(item.v) for item in near] == [[1, 0, 0], [1, 1, 0]], near)
    connection.close()


if __name__ == "__main__":
    main(psycopg3, sqlalchemy, django)
