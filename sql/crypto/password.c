/* pgcrypto: crypt() and gen_salt(), by libcrypt. Hashes that are slow on purpose run on a thread of
 * their own. */
#include "functions/funcs.h"
#include "types/value.h"
#include "base/turn.h"
#include "crypto.h"

#include <crypt.h>

/* A running hash cannot be cancelled: this cost takes some ten seconds, 31 would take days. */
enum { BCRYPT_COST_MAX = 17 };

static const struct method {
    const char *name, *prefix;
    size_t salt_len;     /* with prefix and cost */
    size_t password_max; /* bytes that count; 0: all */
    int64_t rounds, rounds_min, rounds_max;
} methods[] = {
    {"bf", "$2a$", 29, 72, 6, 4, 31},     {"bf", "$2b$", 29, 72, 6, 4, 31},
    {"bf", "$2x$", 29, 72, 6, 4, 31},     {"bf", "$2y$", 29, 72, 6, 4, 31},
    {"md5", "$1$", 11, 0, 0, 1000, 1000}, {"xdes", "_", 9, 0, 725, 1, 0xffffff},
    {"des", "", 2, 8, 0, 25, 25}, /* whatever else a salt is */
};

FUNC(fn_gen_salt)
{
    const struct method *m = methods;
    for (; !slice_is_word(datum_slice(&args[0]), m->name); m++) {
        if (m->prefix[0] == '\0') {
            return status_new(INVALID, "gen_salt: Unknown salt algorithm");
        }
    }
    int64_t rounds = nargs > 1 && args[1].i != 0 ? args[1].i : m->rounds;
    bool is_weak = m->prefix[0] == '_' && rounds % 2 == 0;
    if (is_weak || (rounds != 0 && (rounds < m->rounds_min || rounds > m->rounds_max))) {
        return status_new(INVALID, "gen_salt: Incorrect number of rounds");
    }
    uint8_t random[16];
    char salt[CRYPT_GENSALT_OUTPUT_SIZE];
    TRY(crypto_random(random, sizeof(random)));
    if (crypt_gensalt_rn(m->prefix, m->rounds != 0 ? (unsigned long)rounds : 0,
                         (const char *)random, sizeof(random), salt, sizeof(salt)) == NULL) {
        return status_new(UNSUPPORTED, "the system's libcrypt has no method \"%s\"", m->name);
    }
    return func_bytes(ctx, slice_str(salt), out);
}

struct hashing {
    struct crypt_data data;
    char *password, *salt, *result;
};

static void hashing_run(void *arg)
{
    struct hashing *h = arg;
    h->result = crypt_rn(h->password, h->salt, &h->data, sizeof(h->data));
}

/* Applications lock an account by a hash such as "!!": it must match no password, not fail. */
static void mend_des_salt(char *salt)
{
    for (; *salt != '\0'; salt++) {
        uint8_t c = ascii_lower((uint8_t)*salt);
        if (!(c >= '.' && c <= '9') && !(c >= 'a' && c <= 'z')) {
            *salt = '.';
        }
    }
}

static struct status *check_cost(const char *salt)
{
    bool has_cost = strncmp(salt, "$2", 2) == 0 && strlen(salt) > 6 && is_digit((uint8_t)salt[4]) &&
                    is_digit((uint8_t)salt[5]);
    int cost = has_cost ? (salt[4] - '0') * 10 + salt[5] - '0' : 0;
    return cost > BCRYPT_COST_MAX && cost <= methods[0].rounds_max
               ? status_sql(LIMIT, "54000", "bcrypt cost %d is above the limit of %d", cost,
                            BCRYPT_COST_MAX)
               : NULL;
}

FUNC(fn_crypt)
{
    SCOPED_ARENA(a);
    struct slice salt = datum_slice(&args[1]);
    if (salt.len < 2 || salt.data[0] >= 0x80 || salt.data[1] >= 0x80) {
        return status_new(INVALID, "invalid salt");
    }
    const struct method *m = methods;
    while (!slice_has_prefix(salt, slice_str(m->prefix))) {
        m++;
    }
    size_t len =
        m->password_max != 0 && args[0].len > m->password_max ? m->password_max : args[0].len;
    if (len >= CRYPT_MAX_PASSPHRASE_SIZE) {
        return status_sql(LIMIT, "54000", "password is longer than %d bytes",
                          CRYPT_MAX_PASSPHRASE_SIZE - 1);
    }
    struct hashing *h = ARENA_NEW(a, struct hashing);
    h->password = arena_strndup(a, args[0].p, len);
    h->salt = arena_strndup(a, salt.data, salt.len < m->salt_len ? salt.len : m->salt_len);
    if (m->prefix[0] == '\0') {
        mend_des_salt(h->salt);
    }
    TRY(check_cost(h->salt));
    if (m->rounds != 0) {
        TRY(turn_aside(hashing_run, h));
    } else {
        hashing_run(h);
        TRY(turn_share_here());
    }
    if (h->result == NULL) {
        return status_new(INVALID, "invalid salt");
    }
    memcpy(h->result, salt.data, 2);
    return func_bytes(ctx, slice_str(h->result), out);
}
