/*
 * See store_log.h. LevelDB's own reader takes an excessive length for the end of the file, and passes
 * over blocks of zeros, so it can drop records without an error.
 *
 * A file system may write later sectors before earlier ones, and a file's size before either. What
 * was not synced at a power failure is therefore missing or reads as zeros. In an encrypted file,
 * zeros are sought in the stored bytes, and records in the decrypted ones.
 */
#include "store_log.h"

#include "base/disk/file.h"
#include "base/scoped.h"
#include "files/disk_read.h"
#include "files/keyring.h"
#include "ldb_patch.h"
#include "store_table.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/param.h>

enum { BLOCK = 32768, HEAD = 7, PAGE = 4096, SECTOR = 512, ZEROS = 32 };
enum { KEY_HEAD = 48 }; /* An encrypted file that is shorter is not recognized as one. */
enum { WHOLE = 1, FIRST, MIDDLE, LAST };

/* ---- fragments ---- */

struct wal {
    const uint8_t *data;
    const uint8_t *stored; /* the same before decryption */
    size_t len;
};

/* The type of the fragment at `at`, 0 when there is no whole and valid one. */
static int fragment(const struct wal *w, size_t at, size_t *out_end)
{
    if (at + HEAD > w->len) {
        return 0;
    }
    const uint8_t *p = w->data + at;
    size_t length = p[4] | (size_t)p[5] << 8;
    if (p[6] < WHOLE || p[6] > LAST || at % BLOCK + HEAD + length > BLOCK ||
        at + HEAD + length > w->len) {
        return 0;
    }
    if (!store_crc_holds(p + 6, length + 1, p)) {
        return 0;
    }
    *out_end = at + HEAD + length;
    return p[6];
}

/* Passes the valid records on. *out_bad is the place of the first fragment that is not valid. */
static struct status *take_records(const struct wal *w, struct store_log_reading *r,
                                   size_t *out_bad)
{
    SCOPED_BUF(record);
    size_t at = 0;
    for (bool is_inside = false;;) {
        at += BLOCK - at % BLOCK < HEAD ? BLOCK - at % BLOCK : 0;
        size_t end = 0;
        int type = fragment(w, at, &end);
        if (type == 0 || (type == WHOLE || type == FIRST) == is_inside) {
            *out_bad = at;
            return NULL;
        }
        buf_put(&record, w->data + at + HEAD, end - at - HEAD);
        is_inside = type == FIRST || type == MIDDLE;
        at = end;
        if (!is_inside) {
            if (r->take != NULL) {
                TRY(r->take(r->ctx, buf_slice(&record)));
            }
            buf_clear(&record);
            r->valid_bytes = end;
        }
    }
}

/* ---- the first bad fragment ---- */

/* Whether a sector of these bytes ends in zeros. It may have been written while it was being filled. */
static bool has_unwritten_sector(const struct wal *w, size_t from, size_t to)
{
    static const uint8_t zeros[SECTOR];
    for (size_t at = from, end = 0; at < to; at = end) {
        end = MIN(at - at % SECTOR + SECTOR, w->len);
        size_t first = MIN(end - MIN(end - at, ZEROS), to - 1);
        if (memcmp(w->stored + first, zeros, end - first) == 0) {
            return true;
        }
    }
    return false;
}

/* If so, the fragment was written completely, and only its length is wrong. */
static bool fits_some_length(const struct wal *w, size_t at)
{
    uint32_t stored = 0, crc = 0;
    memcpy(&stored, w->data + at, sizeof(stored));
    for (size_t i = at + HEAD - 1; i < w->len && i / BLOCK == at / BLOCK; i++) {
        crc = ldb_crc(crc, w->data + i, 1);
        if (store_crc_mask(crc) == le32toh(stored)) {
            return true;
        }
    }
    return false;
}

/* Whether a record begins at any place behind `at`, since the borders are lost. */
static bool is_followed(const struct wal *w, size_t at, const struct store_log_reading *r)
{
    for (size_t i = at + 1, end = 0; i + HEAD <= w->len; i++) {
        uint8_t type = w->data[i + HEAD - 1];
        if ((type == WHOLE || type == FIRST) && fragment(w, i, &end) != 0 &&
            (r->may_follow == NULL ||
             r->may_follow(r->ctx, slice_make(w->data + i + HEAD, end - i - HEAD),
                           i - r->valid_bytes))) {
            return true;
        }
    }
    return false;
}

static enum store_log_end judge(const struct wal *w, size_t at, const struct store_log_reading *r)
{
    if (at + HEAD > w->len) {
        return r->valid_bytes == w->len ? STORE_LOG_WHOLE : STORE_LOG_TORN;
    }
    const uint8_t *p = w->data + at;
    size_t length = HEAD + (p[4] | (size_t)p[5] << 8);
    bool has_head = p[6] >= WHOLE && p[6] <= LAST && at % BLOCK + length <= BLOCK;
    size_t end = at + (has_head ? length : HEAD);
    if ((end <= w->len && !has_unwritten_sector(w, at, end)) || fits_some_length(w, at)) {
        return STORE_LOG_DAMAGED;
    }
    return is_followed(w, at, r) ? STORE_LOG_GAP : STORE_LOG_TORN;
}

/* ---- files ---- */

struct status *store_file_error(const char *path, int error)
{
    if (error == ENOENT || error == EBADMSG) {
        return status_new(CORRUPT, "damaged data in \"%s\": %s", path,
                          error == ENOENT ? "the file is missing"
                                          : "its header fails its checksum");
    }
    return status_new(IO, "cannot read \"%s\": %s", path, strerror(error));
}

/* out_stored stays empty unless the file is encrypted. Returns 0 or an errno. */
static int read_whole(const char *path, struct buf *out_content, struct buf *out_stored)
{
    struct disk_file *f = NULL;
    int error = disk_file_open(path, &f);
    if (error != 0) {
        return error;
    }
    size_t size = disk_file_size(f);
    if (size > 0) {
        error = disk_file_read(f, 0, size, buf_extend(out_content, size));
    }
    if (size > 0 && error == 0 && disk_file_start(f) > 0) {
        error = disk_read(disk_file_fd(f), disk_file_start(f), size, buf_extend(out_stored, size));
    }
    (void)disk_file_close(f);
    return error;
}

struct status *store_log_read(const char *path, struct store_log_reading *r)
{
    SCOPED_BUF(content);
    SCOPED_BUF(stored);
    r->end = STORE_LOG_DAMAGED;
    r->valid_bytes = 0;
    int error = read_whole(path, &content, &stored);
    if (error != 0) {
        return error == EBADMSG ? NULL : store_file_error(path, error);
    }
    struct wal w = {content.data, stored.len > 0 ? stored.data : content.data, content.len};
    size_t bad = 0;
    TRY(take_records(&w, r, &bad));
    r->end = judge(&w, bad, r);
    if (bad == 0 && stored.len == 0 && keyring_newest() != 0 && w.len > 0 && w.len < KEY_HEAD) {
        r->end = STORE_LOG_TORN;
    }
    /* If the header of an encrypted file is lost, the records behind it cannot be recognized. */
    if (r->end == STORE_LOG_TORN && stored.len == 0 && keyring_newest() != 0 && w.len > PAGE &&
        bad == 0 && has_unwritten_sector(&w, 0, HEAD)) {
        r->end = STORE_LOG_GAP;
    }
    return NULL;
}
