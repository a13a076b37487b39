/*
 * The damaged table files of one LevelDB (base/store/holes.h).
 *
 * A block that cannot be read is *lost*: its key range becomes a hole, and from then on every reader
 * takes the block for an empty one. So does a compaction, which therefore needs no other change. The
 * front of the store hides the older values that this uncovers. Without its index, a whole file is
 * lost. A file whose damage costs no key is *flawed*, and the reclaimer (ldb_files.h) rewrites it.
 *
 * Invariants
 *  1 The hole is in the list before any reader passes over the block.
 *  2 Each record of the manifest has the holes, if they have changed. So they are durable with the
 *    edit that removes the file.
 *  3 Whatever concludes from a range that it has no entries asks has_lost() afterwards. The block
 *    may be readable again after a restart.
 *  4 If the record of a range deletion may be lost, all keys are.
 *
 * For any thread. The mutex here comes after the database's, under which the library opens tables.
 */
#ifndef BASE_LDB_DAMAGE_H
#define BASE_LDB_DAMAGE_H

#include "db/version_edit.h"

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

    /* Whether the error is damage, and the store makes holes. */
    bool may_absorb(const Status &error) const;
    bool is_lost(uint64_t file, uint32_t block)
    {
        return has_losses_.load(std::memory_order_acquire) && find_lost(file, block);
    }
    /* These return false if the error stays the caller's. The index is null for the whole file. */
    bool lose(uint64_t file, const ldb_block *index, uint32_t block, const Status &error);
    bool note_flaw(uint64_t file, const Status &error);

    /* ---- for the reclaimer ---- */

    /* Whether a live file has lost keys from the first to the last. File 0 stands for any. */
    bool has_lost(uint64_t file, Slice first, Slice last);
    bool has_lost_records() const
    {
        return has_lost_records_;
    }
    /* Opens the holes of a record of store_hole_list.h. */
    Status load_holes(Slice record);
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

  private:
    struct File {
        FileMetaData listed;
        bool is_live = true, is_flawed = false;
        bool is_unmended = false; /* It is damaged, in a store that makes no holes. */
        std::set<uint32_t> lost;
        std::string lost_start, lost_end; /* around all of those */

        bool is_bad() const
        {
            return is_live && (is_flawed || is_unmended || !lost.empty());
        }
    };

    bool find_lost(uint64_t file, uint32_t block);
    std::string encode_holes() const;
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

    std::mutex scrubbing_; /* guards the next two, and comes before the other mutex */
    uint64_t scrubbed_file_ = 0;
    std::shared_ptr<ldb_block> scrubbed_index_; /* of that file, between two steps of a pass */

    std::mutex mutex_;               /* guards the rest */
    std::map<uint64_t, File> files_; /* those that are or were live, until they are removed */
    std::set<uint64_t> reported_;    /* as damaged, and not yet as repaired */
    std::string recorded_;           /* the holes in the manifest */
    std::function<void()> wake_;
};

/* Whether the error says that a file has wrong bytes, cannot be read, or is missing. */
bool ldb_is_damage(const Status &error);

} // namespace leveldb

#endif
