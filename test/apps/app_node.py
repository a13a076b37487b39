#!/usr/bin/python3
"""ORMs and migration tools from npm, each with its program in node/."""
import shutil

from harness import HERE, expect, expect_same, main, npm_packages

PACKAGES = ("pg@8", "sequelize@6", "typeorm@1", "knex@3", "drizzle-orm@0.45", "drizzle-kit@0.31", "node-pg-migrate@9",
            "kysely@0.29", "@mikro-orm/core@7", "@mikro-orm/postgresql@7")


def project(servers):
    """A copy of the programs from where Node.js finds the packages."""
    packages = npm_packages("orms", PACKAGES)
    return shutil.copytree(HERE / "node", servers.folder(packages), dirs_exist_ok=True)


def program(name):
    """A case: the program checks its results itself, and what it prints of the schema must be as with PostgreSQL."""
    def case(servers):
        folder = project(servers)
        theirs, ours = (db.run("node", f"{name}.mjs", cwd=folder) for db in (servers.postgres(name), servers.sherd(name)))
        expect_same(theirs.splitlines(), ours.splitlines())
    case.__name__ = name
    return case


def drizzle(servers):
    folder, db = project(servers), servers.sherd("drizzle")

    def kit(command):
        return db.run("node", "../node_modules/drizzle-kit/bin.cjs", command, cwd=folder, input="")

    kit("generate")
    kit("migrate")
    db.run("node", "drizzle.mjs", cwd=folder)
    said = kit("push")
    expect("No changes detected" in said, said[-2000:])
    schema = folder / "drizzle_schema.js"
    schema.write_text(schema.read_text().replace("'published'", "'held', 'published'").replace("length: 40", "length: 60"))
    said = kit("push")
    expect(db.query("SELECT enum_range(NULL::state)::text") == [("{draft,held,published}",)], said[-2000:])
    kit("pull")
    pulled = (folder / "drizzle/schema.ts").read_text()
    for part in ("length: 60", '.onDelete("cascade")', "generatedAlwaysAsIdentity", 'pgView("drafts"', 'check("liked"'):
        expect(part in pulled, f"{part} is not in:\n{pulled}")


def concurrent(servers):
    servers.sherd("concurrent").run("node", "concurrent.mjs", cwd=project(servers))


if __name__ == "__main__":
    main(*map(program, ("sequelize", "typeorm", "knex", "node_pg_migrate", "kysely", "mikro_orm")), drizzle, concurrent)
