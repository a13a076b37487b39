#!/usr/bin/python3
"""Django (Debian's, or with --current conda-forge's) with every contrib application but gis, and the shop of django_site/:
migrations forward and back, the test runner with tests of the admin and the ORM, inspectdb, dumpdata, flush and loaddata."""
import shutil
import sys

from harness import HERE, expect, expect_same, main

# What the models become in their second migration.
CHANGES = (("name = models.CharField(max_length=40, unique=True)", "name = models.TextField(db_index=True)"),
           ("stock = models.PositiveIntegerField(default=0)", "stock = models.BigIntegerField(null=True)"),
           ("id = models.AutoField(primary_key=True)", "id = models.BigAutoField(primary_key=True)"),
           ("note = models.TextField(null=True, blank=True)",
            "note = models.TextField(default='-')\n    maker = models.ForeignKey(Maker, models.SET_NULL, null=True)"))


def django(servers):
    site = shutil.copytree(HERE / "django_site", servers.folder() / "site")
    ours, theirs = servers.sherd("django"), servers.postgres("django")

    def manage(*arguments, db=ours):
        return db.run(sys.executable, "-B", "-m", "django", *arguments, "--settings=settings", cwd=site)

    manage("makemigrations", "shop")
    manage("test", "--noinput")
    manage("migrate")
    manage("shell", "-c", "import shop.tests; shop.tests.fill()")
    ours.run(sys.executable, "-B", "-m", "django", "shell", "-c", "import shop.concurrent; shop.concurrent.run()", "--settings=settings",
             cwd=site, env={"PYTHONPATH": str(HERE)})
    models = site / "shop/models.py"
    for old, new in CHANGES:
        expect(old in models.read_text(), old)
        models.write_text(models.read_text().replace(old, new))
    manage("makemigrations", "shop", "--noinput")
    for db in (ours, theirs):
        manage("migrate", db=db)
    expect_same(manage("inspectdb", db=theirs).splitlines(), manage("inspectdb").splitlines())
    expect_same(theirs.contents("--schema-only"), ours.contents("--schema-only"))

    rows = manage("dumpdata", "shop")
    (site / "rows.json").write_text(rows)
    manage("flush", "--noinput")
    expect(ours.query("SELECT count(*) FROM shop_item") == [(0,)], "flush leaves rows")
    manage("loaddata", "rows.json")
    expect(manage("dumpdata", "shop") == rows, "loaddata does not bring back what dumpdata wrote")
    manage("migrate", "shop", "zero")
    expect(not ours.query("SELECT 1 FROM pg_class WHERE relname LIKE 'shop%'"), "the shop is not gone")


if __name__ == "__main__":
    main(django)
