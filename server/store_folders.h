/*
 * The folders of a node's stores: `raft/`, `state/`, `state.N/`, and their counterparts in `mirror/`.
 *
 * Each may be a mount, or a symbolic link to another file system. Such a folder is *fixed*: it cannot be
 * renamed, and a successor would lie on another disk. Its store is therefore moved file by file, and only
 * into a subfolder. CURRENT leaves first and arrives last, so a crash never leaves a part of a store that
 * could be opened.
 *
 * The file `<data_dir>/mounts` lists the mount points on which folders lay at the last start. Without
 * it, a disk that is not mounted would look like a lost store, and be replaced on the wrong disk.
 */
#ifndef SERVER_STORE_FOLDERS_H
#define SERVER_STORE_FOLDERS_H

#include "base/loops.h"
#include "base/status.h"

#define MOUNTS_FILE "mounts"
#define SET_ASIDE_FOLDER "set-aside" /* base/store/store_conversion.c knows it too. */
#define NEW_STORE_FOLDER "store.new"

struct arena;

enum { STORES_MAX = 1 + LOOPS_MAX, STORE_FOLDERS_MAX = 2 * STORES_MAX, MOUNTABLE_FOLDERS_MAX };

/* Store 0 is "raft", and the state stores follow. */
const char *store_folder_name(struct arena *a, unsigned store);
/* The paths of the folders of all stores, then those of their mirrors, and last `mirror/` itself. Most do
 * not exist. */
const char *store_folder_path(struct arena *a, const char *data_dir, unsigned folder);

bool store_folder_is_link(const char *path);
bool store_folder_is_fixed(const char *path);
/* Whether an entry of a store's folder belongs to that store. */
bool store_folder_owns(const char *entry);
/* False if it is absent, or is a mount that waits for a store. A folder that cannot be listed may have one. */
bool store_folder_has_store(const char *path);

/* Move a store's files out of its folder, or into it. Both folders exist, on one file system. */
struct status *store_folder_move_out(const char *folder, const char *to) STATUS_MUST_CHECK;
struct status *store_folder_move_in(const char *from, const char *folder) STATUS_MUST_CHECK;
/* Removes the store in that folder, and the folder too if it can go. One that is absent is fine. */
struct status *store_folder_remove(const char *parent, const char *name) STATUS_MUST_CHECK;
/* Before a store is opened: finishes a removal that a crash has interrupted. */
struct status *store_folder_finish_removal(const char *path) STATUS_MUST_CHECK;

/* Refuses if a folder's disk is not mounted. It changes no file. */
struct status *store_folders_check_mounts(const char *data_dir) STATUS_MUST_CHECK;
/* Updates the file `mounts`. The caller has the log store open, which keeps other processes out. */
struct status *store_folders_note_mounts(const char *data_dir) STATUS_MUST_CHECK;

struct folder_ids { /* of `raft/` and `state/`; zeroed until the first look */
    uint64_t device[2], inode[2];
};
/* Ends the process if one of them has been replaced since the first look, as by "umount -l". */
void store_folders_watch(const char *data_dir, struct folder_ids *io);

#endif
