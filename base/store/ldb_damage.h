/*
 * The damaged table files of one LevelDB (base/store/holes.h).
 *
 * A block that cannot be read is *lost*: its key range becomes a hole, and every reader takes the block
 * for an empty one. The front of the store hides the older values that this uncovers. Without its index,
 * a whole file is lost. A file whose damage costs no key is *flawed*, and the reclaimer (ldb_files.h)
 * rewrites it. The reclaimer also reads lost blocks again and again, until their holes are closed.
 *
 * After a failed read, compactions wait as long as that is harmless. One that has to pass a lost block does
 * not drop it. The file becomes a *source* in the folder `damaged`, from which the hole can still be filled.
 *
 * Invariants
 *  1 The hole is in the list before any reader passes over the block.
 *  2 Each record of the manifest has the holes, if they have changed. So they are durable with the
 *    edit that removes the file.
 *  3 Whatever concludes from a range that it has no entries asks has_lost() afterwards. The block
 *    may be readable again after a restart.
 *  4 If the record of a range deletion may be lost, all keys are.
 *  5 The database keeps all that makes an entry of a source obsolete. A compaction keeps the deletions
 *    in a hole, and is given up if a block is lost while it runs. The manifest has the deleted ranges of
 *    each source before their records go.
 *  6 A block stops being lost only between two compactions.
 *
 * For any thread. The mutex here comes after the database's, under which the library opens tables.
 */
#ifndef BASE_LDB_DAMAGE_H
#define BASE_LDB_DAMAGE_H

#include "db/version_edit.h"
#include "ldb_deleted.h"

#include <atomic>
#include <functional>
#include <leveldb/status.h>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

struct hole_list;
struct ldb_block;
struct store_mirror;
struct store_scrub;

namespace leveldb
{

class TableCache;
class TableCheck;

class Damage
{
  public:
    static constexpr uint32_t WHOLE_FILE = UINT32_MAX; /* in place of the number of a block */

    struct Span {
        std::string start, end;
    };

    Damage(std::string dir, hole_list *holes, store_mirror *mirror, bool has_peers);
    /* `wake` is called when the reclaimer has work here, and at once if it has now. It may be null. */
    void set_waker(std::function<void()> wake);

    /* ---- for the library's VersionSet ---- */

    /* The edit has just taken effect, or has been read from the manifest. */
    void note_edit(const VersionEdit &edit);
    /* All edits have been read. It opens the recorded holes, unless their file is intact again. */
    Status recover(TableCache *tables);
    void append_holes(std::string *record, bool is_new_manifest);

    /* ---- for the readers of tables ---- */

    bool makes_holes() const;
    /* Whether the error is damage, and the store makes holes. */
    bool may_absorb(const Status &error) const;
    bool is_lost(uint64_t file, uint32_t block)
    {
        return has_losses_.load(std::memory_order_acquire) && find_lost(file, block);
    }
    /* These return false if the error stays the caller's. The index is null for the whole file. */
    bool lose(uint64_t file, const ldb_block *index, uint32_t block, const Status &error);
    bool note_flaw(uint64_t file, const Status &error);
    /* As ldb_excuse_read(), for the opening of a table. Wrong bytes in one that was just written are a failed read. */
    Status excuse_open(uint64_t file, const Status &s);

    /* ---- for compactions, on the background thread ---- */

    /* While one of these lives, somebody waits for files to be rewritten. */
    struct Urgency {
        explicit Urgency(Damage *damage) : waiters(damage->waiters_)
        {
            waiters++;
        }
        Urgency(const Urgency &) = delete;
        Urgency &operator=(const Urgency &) = delete;
        ~Urgency()
        {
            waiters--;
        }
        std::atomic<unsigned> &waiters;
    };
    /* As store_awaits_reads(). This and the next two are for any thread. */
    bool awaits_reads();
    bool holds_back(int level0_files);
    uint64_t losses() const
    {
        return losses_;
    }
    /* These return NotSupported if the compaction must not begin, or must not take effect. */
    Status begin_compaction(int level0_files);
    Status check_inputs();
    bool keeps_deletion(Slice key) const;

    /* ---- for the reclaimer ---- */

    /* Whether a live file has lost keys from the first to the last. File 0 stands for any. */
    bool has_lost(uint64_t file, Slice first, Slice last);
    /* The same, or a source has. */
    bool has_hole(Slice first, Slice last);
    bool has_lost_records() const
    {
        return has_lost_records_;
    }
    /* A start has read the records of the deleted ranges. It opens the holes that those have. */
    Status records_read(Slice holes);
    /* Before the records of these ranges are deleted, and before the holes are recorded. */
    void note_deleted(const RangeList &ranges);
    std::vector<FileMetaData> flawed_files();
    /* Whether some file is reported as damaged. Each file that has a hole is. */
    bool has_reports();
    /* Whether the manifest lacks a change of the holes. */
    bool has_unrecorded_holes();
    /* These two run on the background thread. The first is called before a table is removed, and
     * links it into the folder `damaged` if it has holes. The second deletes the links that have
     * served, and reports the repairs. */
    Status keep(uint64_t file);
    void settle();

    /* ---- ldb_scrub.cc ---- */

    /* As store_scrub_tables(). The caller keeps the files on the disk. */
    Status scrub(std::vector<FileMetaData> files, store_scrub *pass, size_t bytes);

    /* ---- ldb_reread.cc ---- */

    struct Reread {
        uint64_t file, last_loss;
        std::set<uint32_t> lost; /* still */
        std::shared_ptr<ldb_block> index;
    };
    /* Returns the files of which more can be read now. The second runs on the background thread. */
    std::vector<Reread> reread_live_files();
    void take_back(const Reread &r);

    struct Entry {
        uint64_t tag = 0;
        std::string value;
    };
    using Entries = std::map<std::string, Entry>; /* the newest of each key */
    struct Filled {
        Span span;
        std::set<uint64_t> files;
    };
    /* It reads the database, and writes the entries that this lacks if `is_certain` then returns true. */
    using Refill = std::function<Status(
        const Entries &entries, const std::function<bool()> &is_certain, bool *out_is_written)>;
    /* `at_risk` is as in store_fill_holes_at_risk(). The second is called when the entries are durable. */
    Status read_sources(bool at_risk, const Refill &refill, std::vector<Filled> *out);
    void close_filled(const std::vector<Filled> &parts);

  private:
    struct File {
        FileMetaData listed;
        bool is_live = true, is_flawed = false;
        bool is_unmended = false; /* It is damaged, in a store that makes no holes. */
        std::set<uint32_t> lost;
        std::string lost_start, lost_end; /* around all of those */
        bool has_lost_records = false;
        uint64_t last_loss = 0;       /* the value of losses_ then */
        uint64_t unread_since_ms = 0; /* of the first failed read that has cost a block, or 0 */

        bool is_bad() const
        {
            return is_live && (is_flawed || is_unmended || !lost.empty());
        }
    };

    bool find_lost(uint64_t file, uint32_t block);
    static Span range_of(const FileMetaData &file, const ldb_block *index, uint32_t block);
    static bool widen_for_records(Span *span);
    Status load_holes(Slice record, bool are_patched);
    bool load_sources(Slice record);
    bool is_source(uint64_t file, bool at_risk, RangeList *out_deleted);
    std::string encode_holes() const;
    std::string encode_sources() const;
    std::string kept_path(uint64_t file) const;
    void report(uint64_t file, const std::string &what);
    void wake();
    void note_unmended(uint64_t file, const Status &error);

    Status check_presence(const FileMetaData &file);
    Status check_part(const FileMetaData &file, store_scrub *pass, uint64_t *io_budget);
    Status check_frame(const FileMetaData &file, TableCheck *check);
    Status found(const FileMetaData &file, const ldb_block *index, uint32_t block,
                 const Status &error);
    Status repair_from_mirror(uint64_t file, const Status &error);

    const std::string dir_;
    hole_list *const holes_;
    store_mirror *const mirror_;
    const bool has_peers_;
    TableCache *tables_ = nullptr;
    std::atomic<bool> has_losses_{false}, has_lost_records_{false};
    std::atomic<uint64_t> losses_{0};
    std::atomic<unsigned> waiters_{0};
    uint64_t losses_before_compaction_ = 0; /* of the background thread */

    std::mutex scrubbing_; /* guards the next two, and comes before the other mutex */
    uint64_t scrubbed_file_ = 0;
    std::shared_ptr<ldb_block> scrubbed_index_; /* of that file, between two steps of a pass */

    std::mutex mutex_;               /* guards the rest */
    std::map<uint64_t, File> files_; /* those that are or were live, until they are removed */
    std::set<uint64_t> reported_;    /* as damaged, and not yet as repaired */
    std::string recorded_, recorded_sources_; /* in the manifest */
    /* The files that are sources or may become one, with the deleted ranges that have met their holes.
     * Release 1.0.0-rc.1 does not keep invariant 5. It also drops this list from the manifest. */
    std::map<uint64_t, RangeList> sources_;
    bool knows_records_ = false; /* The start has read them all. */
    std::function<void()> wake_;
};

/* Whether the error says that a file has wrong bytes, cannot be read, or is missing. */
bool ldb_is_damage(const Status &error);
/* As disk_is_failed_read(). */
bool ldb_is_failed_read(const Status &error);
/* For the result of a read. On the background thread, a failed read gives the compaction up, and becomes NotSupported. */
Status ldb_excuse_read(const Status &s);

} // namespace leveldb

#endif
