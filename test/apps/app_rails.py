#!/usr/bin/python3
"""Active Record of Ruby on Rails (ruby-activerecord, ruby-pg): rails.rb, whose schema.rb must be as with PostgreSQL."""
from harness import HERE, expect_same, main


def rails(servers):
    theirs, ours = (db.run("/usr/bin/ruby", HERE / "rails.rb") for db in (servers.postgres("rails"), servers.sherd("rails")))
    expect_same(theirs.splitlines(), ours.splitlines())


if __name__ == "__main__":
    main(rails)
