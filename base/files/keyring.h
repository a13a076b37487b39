/* The data keys of the process: see base/disk/encryption.h. The calls without a status are for any thread. */
#ifndef BASE_KEYRING_H
#define BASE_KEYRING_H

#include "cipher.h"

/* Reads `<data_dir>/keys` if it exists. key_file may be NULL. */
struct status *keyring_open(const char *data_dir, const char *key_file) STATUS_MUST_CHECK;
void keyring_close(void);
/* Adds a data key unless the first key of the key file protects the data keys already. */
struct status *keyring_rotate(void) STATUS_MUST_CHECK;

/* Whether there is a key file, even if there are no data keys yet. */
bool keyring_is_wanted(void);
/* The id of the newest data key; 0: there is none, and files are not encrypted. */
uint64_t keyring_newest(void);
/* The key of a file. False: there is no such data key. */
bool keyring_derive(uint64_t data_key_id, const uint8_t *salt, struct cipher_key *out);

#endif
