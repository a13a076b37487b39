/*
 * Range deletions and ingestion for one LevelDB (base/store/range.h), and its snapshots, which have to
 * survive both. A thread of its own, the *reclaimer*, removes dead entries (ldb_deleted.h) in rounds:
 *
 *   flush -> drop the files that lie wholly in a range -> rewrite the others without their dead entries
 *         -> delete the records
 *
 * A file with a lost block in the range counts as one with dead entries, so a patch has it rewritten.
 * The reclaimer also records new holes, reads their blocks again, and rewrites flawed files (ldb_damage.h).
 *
 * Invariants
 *  1 No file is dropped or rewritten for a range before its record is durable. Dropping a file can
 *    uncover older values in other files, and only the record hides those.
 *  2 A file is dropped unread only if nothing was written to the range since its deletion. After a
 *    restart that is not known, so every file is read.
 *  3 A record is deleted only when one set of live files, taken after the flush, has no dead entry.
 *  4 Tables are ingested only where the database has no entry at all, and no record even after a power
 *    cut. Their sequence number 0 would lose against either.
 *  5 A snapshot that would notice a change of the files keeps the memtables and files from before it.
 *  6 The set of files changes only on the background thread, between two compactions.
 *  7 The manifest knows a file number before a staged table gets it as a second name. Otherwise a start
 *    could give the number to a new file, and overwrite the staged table.
 */
#ifndef BASE_LDB_FILES_H
#define BASE_LDB_FILES_H

#include "ldb_damage.h"
#include "ldb_deleted.h"

#include <condition_variable>
#include <functional>
#include <leveldb/db.h>
#include <mutex>
#include <pthread.h>
#include <set>

extern "C" {
#include "base/check.h"
}

struct ldb;
struct ldb_changes;
struct ldb_env;
struct store_scrub;

namespace leveldb
{

class DBImpl;
class MemTable;
class Version;
class VersionEdit;
struct FileMetaData;

/* The memtables and files of one moment, with a reference to each. */
struct Sources {
    MemTable *filling = nullptr, *full = nullptr;
    Version *files = nullptr;
};

} // namespace leveldb

struct store_snapshot_ldb {
    const leveldb::Snapshot *sequence = nullptr;
    leveldb::SharedRanges deleted;
    uint64_t ranges_known = 0; /* the highest DeletedRange::number when it was made */
    leveldb::Sources kept;     /* by invariant 5; else null pointers */
};

namespace leveldb
{

class WholeFiles
{
  public:
    WholeFiles(ldb *owner, ldb_env *env, DB *db);
    WholeFiles(const WholeFiles &) = delete;
    WholeFiles &operator=(const WholeFiles &) = delete;
    ~WholeFiles() = default;
    /* Reads the records that an earlier process has left. */
    Status recover();
    /* Call it before the database closes. What is left is reclaimed after the next start. */
    void stop_reclaimer();

    /* ---- for readers and writers: ldb_files.cc ---- */

    bool has_ranges() const
    {
        return has_ranges_.load(std::memory_order_acquire);
    }
    /* Whether a deleted range has one of the keys from the first to the last. */
    bool hides(Slice first, Slice last);
    /* Is held during a write. In a store that makes no holes it locks nothing. */
    std::unique_lock<std::recursive_mutex> lock_writes();
    /* Call it before the changes are written, if has_ranges(). */
    void note_write(const ldb_changes *changes);
    store_snapshot_ldb *create_snapshot();
    void destroy_snapshot(store_snapshot_ldb *snapshot);

    struct Reading {
        Iterator *entries; /* all of them, with their tags */
        SharedRanges deleted;
        uint64_t sequence;
        uint32_t seed;
    };
    /* The snapshot may be null. */
    Reading begin_reading(const store_snapshot_ldb *snapshot, bool fills_cache);
    /* Takes the iterator, which has entries of that reading, and shows the current value of each key. */
    Iterator *show_current(const Reading &reading, Iterator *entries, bool fills_cache);

    Status delete_range(Slice start, Slice end);
    /* The same, with changes that follow in the same batch, and may be null. The range may have any
     * keys. The holes go into its record. */
    Status replace_range(Slice start, Slice end, const ldb_changes *changes, Slice holes);

    /* ---- changes of files: ldb_reclaim.cc ---- */

    /* Waits until the ranges that are deleted by now have no record any more, and until the
     * files that are flawed by now are rewritten. */
    Status await_reclaimed();
    Status ingest(const std::vector<std::string> &paths);
    /* Returns when the manifest has the present holes. */
    Status record_holes();
    Status scrub(store_scrub *pass, size_t bytes);
    /* Closes the holes that their sources can fill now (ldb_damage.h). */
    Status fill_holes(bool at_risk);

    /* ---- ldb_steps.cc ---- */

    class Steps;
    using GoesOn = std::function<bool()>;
    /* An empty bound is none. It leaves out what the disk has no space for. */
    void compact(Slice first, Slice last, const GoesOn &goes_on);

  private:
    using Files = std::vector<FileMetaData>;

    /* These need the database's mutex. */
    static Sources hold_sources(Sources sources);
    static void release_sources(const Sources &sources);
    void set_ranges(RangeList ranges);
    Status apply(VersionEdit *edit, uint64_t unnoticed_from);
    int level_of(const FileMetaData &file) const;
    uint64_t reserve_number();

    bool may_have_records();
    Status read_records(RangeList *out, std::string *out_holes);
    Status find_sequence(DeletedRange *range);
    SharedRanges ranges();
    Status write(ldb_changes *changes, bool sync);
    static Status status_of_text(char *error);
    void add_range(std::shared_ptr<DeletedRange> range);
    void wake_reclaimer();
    void run_reclaimer();
    Status in_background(const std::function<Status()> &job);
    std::unique_ptr<Iterator> open_table(const FileMetaData &file);

    Status run_round();
    Status read_again();
    Status refill(const Damage::Entries &entries, const std::function<bool()> &is_certain,
                  bool *out_is_written);
    Status reclaim(const SharedRanges &ranges);
    Status find_unclean(const RangeList &ranges, std::set<uint64_t> *clean, Files *droppable,
                        Files *mixed);
    Status has_dead(const FileMetaData &file, const DeletedRange &range, bool *out);
    Status drop(const Files &files, uint64_t newest_range);
    Status trim(const FileMetaData &file, const SharedRanges &ranges);
    Status rewrite(const FileMetaData &file, const SharedRanges &ranges,
                   const std::vector<std::string> &cuts);
    Status compact_level(int level, Slice first, Slice last, const GoesOn &goes_on);
    Status has_garbage(const FileMetaData &file, bool *out);
    Status purge_file(int level, const FileMetaData &file);
    void purge_level(int level, Slice first, Slice last, uint64_t first_new, const GoesOn &goes_on);
    Status take_step(const std::function<Status()> &step);
    Status delete_records(const RangeList &ranges);
    Status remove_retired(bool *out_has_more);

    Status adopt(const std::string &path, FileMetaData *table);
    Status clear_spans(const Files &tables);
    Status has_entries(const FileMetaData &table, bool *out);
    Status link_in(const Files &tables);

    ldb *const owner_;
    ldb_env *const env_;
    DBImpl *const db_;
    Damage *const damage_;
    std::atomic<bool> has_ranges_{false}, is_stopping_{false};

    std::mutex deleting_;  /* is held from the write of a record until its range is listed */
    uint64_t next_id_ = 1; /* It guards this too. */
    std::recursive_mutex writing_; /* keeps writers out of a refill, and comes after deleting_ */
    std::atomic<uint64_t> reread_due_ms_{0};

    /* The database's mutex guards these. */
    SharedRanges ranges_;
    uint64_t ranges_known_ = 0;
    std::set<store_snapshot_ldb *> snapshots_;
    std::set<uint64_t> retired_; /* files that have left the database, and that a reader keeps */
    std::set<uint64_t>
        without_garbage_; /* files that purge_level() has read, and left as they are */

    std::mutex mutex_; /* guards the rest; the database is not called under it */
    std::condition_variable changed_;
    pthread_t reclaimer_ = {};
    bool has_reclaimer_ = false;
    uint64_t rounds_wanted_ = 0, rounds_done_ = 0;
    unsigned waiters_ = 0;
    Status failure_;
};

} // namespace leveldb

#endif
