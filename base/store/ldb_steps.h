/*
 * Compactions in steps that fit the disk (base/disk/space.h).
 *
 * The library keeps all inputs of a compaction until its outputs are complete, which may be a dozen
 * memtables. It runs only if that much can be claimed. Otherwise, and for every manual compaction, one of
 * these steps is taken, the first that fits:
 *
 *   1 merge some files into the next level: of level 0 the oldest, of another level neighbors
 *   2 for a file of level 0: make way by a step of a file that it overlaps in level 1
 *   3 for a file of another level: split it, so that each part overlaps less of the next level
 *
 * So no step needs more than the largest file and a part of another. A compaction of either kind that
 * loses its space is given up. Its status is then NotSupported, which LevelDB uses for nothing else.
 *
 * A manual compaction ends in the lowest level, where it rewrites the files that have *garbage*: deletions and
 * overwritten values, which an earlier compaction has kept for a snapshot.
 *
 * The steps run on the background thread, under the database's mutex.
 */
#ifndef BASE_LDB_STEPS_H
#define BASE_LDB_STEPS_H

#include "db/version_edit.h"
#include "ldb_files.h"

namespace leveldb
{

class WholeFiles::Steps
{
  public:
    /* A step ends with an error once the flag is set. */
    Steps(DBImpl *db, const std::atomic<bool> &is_stopping) : db_(db), is_stopping_(is_stopping)
    {
    }

    /* Claims the most that the library's next compaction of this level can write. */
    bool claim_for_library(int level);
    /* One step towards a smaller level. */
    Status relieve(int level);

    /* What is left of the manual compaction of one level. An empty key is no bound. */
    struct Manual {
        int level;
        std::string from, to;
        size_t level0_files = SIZE_MAX; /* Files that are flushed meanwhile are left alone. */
        bool is_done = false;
    };
    /* One step. Files for which there is no space are passed over. */
    Status advance(Manual *m);
    /* Rewrites a file without its garbage. The level must not be 0. */
    Status purge(int level, const FileMetaData &file);

    struct Merge {
        int level;                     /* of the outputs */
        Files above, beside;           /* the inputs from the level above that, and from itself */
        std::vector<std::string> cuts; /* A new file begins at each. They rise. */
        uint64_t file_bytes;
        SharedRanges deleted;           /* Their dead entries are left out. */
        bool has_older_entries = false; /* `beside` has all that its level has of its keys. */
    };
    /* Writes the outputs, and has `apply` put them in the place of the inputs. */
    Status merge(const Merge &m, const std::function<Status(VersionEdit *)> &apply);
    Status merge(const Merge &m);

  private:
    class Survivors;

    Files overlapping(int level, const InternalKey *first, const InternalKey *last) const;
    Files overlapping(int level, const Files &files) const;
    Status write_table(const Merge &m, Survivors *entries, FileMetaData *table);
    Status split(int level, const Files &files, const Files &below);
    Status step(int level, Files files, bool is_manual, Files *out_moved);

    DBImpl *const db_;
    const std::atomic<bool> &is_stopping_;
};

} // namespace leveldb

#endif
