/*
 * The account of the space in the data directory. Every writer asks it before it writes.
 *
 * The *room* is the free space of the file system and the ballast, less what has been promised: to
 * memtables for their flushes, and to claims. What a running compaction has taken still counts as room,
 * because it comes back. Each use must leave a part of the room to the uses above it:
 *
 *   use               who                                            leaves
 *   essential         Raft logs, flushes, manifests                  nothing; it waits if the disk is full
 *   SPACE_FREEING     compactions                                    some slack
 *   SPACE_DELETING    DELETE, a snapshot that replaces a replica     also one step of a compaction
 *   SPACE_GROWING     new rows and replicas, moves, conversions      the reserve
 *   SPACE_TEMPORARY   temporary files                                twice the reserve
 *
 * The *ballast* is a file that holds a part of the reserve, so that other programs cannot take it. It
 * grows with the stores, and shrinks when a write meets a full disk.
 *
 * Few free inodes limit the room too: 256 of them count as the reserve.
 *
 * There is one account in a process, for any thread. While it is not open, everything fits.
 */
#ifndef BASE_DISK_SPACE_H
#define BASE_DISK_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#define SPACE_DEFAULT_RESERVE UINT64_MAX

/* The directory must exist. */
void space_open(const char *dir, uint64_t reserve_bytes);
/* A folder of the stores. If it lies on another file system, the fullest one limits the room, and the ballast
 * counts only for that of the data directory. */
void space_add_folder(const char *path);
void space_close(void);

enum space_level {
    SPACE_AMPLE,
    SPACE_SHORT,    /* below 1.5 times the reserve: garbage is freed early */
    SPACE_LOW,      /* below the reserve, and then until there is a quarter more */
    SPACE_DEPLETED, /* below half of the reserve */
    SPACE_FULL,     /* SPACE_DELETING gets nothing */
};

struct space_figures {
    enum space_level level;
    uint64_t free_bytes; /* of the file system */
    uint64_t room_bytes, reserve_bytes, ballast_bytes;
    uint64_t free_inodes; /* UINT64_MAX: they are no limit */
    bool lacks_inodes;    /* They limit the room. */
    bool is_ballast_due;  /* for space_keep_ballast() */
};

/* Asks the file system. */
struct space_figures space_measure(void);
/* As last measured, which happens by itself while the stores are written. */
enum space_level space_level(void);
/* Brings the ballast to the size that the stores call for. It blocks. */
void space_keep_ballast(void);

/* ---- writers that can do without ---- */

enum space_use { SPACE_FREEING, SPACE_DELETING, SPACE_GROWING, SPACE_TEMPORARY };

/* The most that the use could get now. */
uint64_t space_available(enum space_use use);

/* Zero is a claim of nothing for SPACE_FREEING. It belongs to one thread at a time. */
struct space_claim {
    enum space_use use;
    uint64_t promised_bytes, spent_bytes, unchecked_bytes;
};

/* Replaces what the claim had. If the bytes are not available, it is left with nothing. */
bool space_make_claim(struct space_claim *c, enum space_use use, uint64_t bytes);
/* Before each write, also beyond the promise. False: the space is needed, and the writer gives up. */
bool space_spend(struct space_claim *c, uint64_t bytes);
void space_release(struct space_claim *c);

/* ---- essential writers ---- */

/* Gives up as much of the ballast as the file system lacks for these bytes. False if that is too little. */
bool space_make_free(uint64_t bytes);
/* After ENOSPC: returns when the write is worth another try. False if there is no ballast left, and
 * writers may not wait. At first they may not. */
bool space_await(uint64_t bytes);
void space_allow_waits(bool may_wait);
bool space_may_wait(void);
/* Whether a file is on the account's file system. */
bool space_has_file(int fd);

/* ---- cleanups ---- */

/*
 * Most of what the stores take in is garbage soon, in the Raft logs above all. From SPACE_SHORT on, the
 * node frees it in *cleanups*. The *debt* is the intake since the last complete cleanup began, and
 * writers are slowed by it. Its unit is a sixteenth of the room.
 */
unsigned space_debt(void);
uint64_t space_debt_bytes(void);
/* One cleanup runs at a time. */
void space_begin_cleanup(void);
void space_end_cleanup(void);

#endif
