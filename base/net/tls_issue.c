/* Making certificates: see base/tls.h. */
#include "base/tls.h"

#include "base/mem.h"
#include "tls_openssl.h"

#include <openssl/pem.h>

#include <arpa/inet.h>

#define SKEW_S 3600 /* valid from so long ago: other machines' clocks may be behind */

static bool extend(X509 *x, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX c = {0};
    X509V3_set_ctx(&c, issuer, x, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_nconf_nid(NULL, &c, nid, value);
    bool is_added = e != NULL && X509_add_ext(x, e, -1) == 1;
    X509_EXTENSION_free(e);
    return is_added;
}

static bool is_address(const char *host)
{
    struct in6_addr address;
    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

static bool name_hosts(X509 *x, X509 *issuer, const struct tls_order *o)
{
    struct buf list = {0};
    for (int i = 0; i < o->host_count; i++) {
        buf_printf(&list, "%s%s:%s", i > 0 ? "," : "", is_address(o->hosts[i]) ? "IP" : "DNS",
                   o->hosts[i]);
    }
    buf_put_u8(&list, 0);
    bool is_added =
        o->host_count == 0 || extend(x, issuer, NID_subject_alt_name, (char *)list.data);
    buf_deinit(&list);
    return is_added;
}

static bool fill(X509 *x, EVP_PKEY *key, X509 *issuer, const struct tls_order *o)
{
    BIGNUM *serial = BN_new();
    bool is_filled = BN_rand(serial, 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                     BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(x)) != NULL &&
                     X509_set_version(x, X509_VERSION_3) == 1 && X509_set_pubkey(x, key) == 1 &&
                     X509_gmtime_adj(X509_getm_notBefore(x), -SKEW_S) != NULL &&
                     X509_time_adj_ex(X509_getm_notAfter(x), o->days, 0, NULL) != NULL &&
                     X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_UTF8,
                                                (const uint8_t *)o->name, -1, -1, 0) == 1 &&
                     X509_set_issuer_name(x, X509_get_subject_name(issuer)) == 1 &&
                     extend(x, issuer, NID_subject_key_identifier, "hash");
    BN_free(serial);
    if (x == issuer) {
        return is_filled && extend(x, x, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
               extend(x, x, NID_key_usage, "critical,keyCertSign,cRLSign");
    }
    return is_filled && extend(x, issuer, NID_authority_key_identifier, "keyid") &&
           extend(x, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
           extend(x, issuer, NID_key_usage, "critical,digitalSignature") &&
           extend(x, issuer, NID_ext_key_usage,
                  o->host_count > 0 ? "serverAuth,clientAuth" : "clientAuth") &&
           name_hosts(x, issuer, o);
}

static char *text_of(BIO *b)
{
    char *data = NULL;
    long len = BIO_get_mem_data(b, &data);
    return mem_strndup(data, (size_t)len);
}

/* issuer NULL: by itself. */
static struct status *issue(const struct tls_order *o, X509 *issuer, EVP_PKEY *signer,
                            struct tls_pem *out)
{
    char curve[] = "P-256";
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", curve);
    X509 *x = X509_new();
    BIO *cert_text = BIO_new(BIO_s_mem()), *key_text = BIO_new(BIO_s_secmem());
    bool is_made = key != NULL && fill(x, key, issuer != NULL ? issuer : x, o) &&
                   X509_sign(x, issuer != NULL ? signer : key, EVP_sha256()) > 0 &&
                   PEM_write_bio_X509(cert_text, x) == 1 &&
                   PEM_write_bio_PrivateKey(key_text, key, NULL, NULL, 0, NULL, NULL) == 1;
    if (is_made) {
        *out = (struct tls_pem){.cert = text_of(cert_text), .key = text_of(key_text)};
    }
    BIO_free(cert_text);
    BIO_free(key_text);
    X509_free(x);
    EVP_PKEY_free(key);
    return is_made ? NULL
                   : status_new(INVALID, "cannot make a certificate for \"%s\": %s", o->name,
                                tls_reason());
}

struct status *tls_issue(const struct tls_order *o, const struct tls_pem *by, struct tls_pem *out)
{
    static const char of_names[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_*";
    for (int i = 0; i < o->host_count; i++) {
        const char *host = o->hosts[i];
        if (!is_address(host) && (host[0] == '\0' || host[strspn(host, of_names)] != '\0')) {
            return status_new(INVALID, "\"%s\" is neither a host name nor an address", host);
        }
    }
    if (by == NULL) {
        return issue(o, NULL, NULL, out);
    }
    STACK_OF(X509) *all = tls_parse_certificates(by->cert);
    EVP_PKEY *signer = tls_parse_key(by->key);
    X509 *issuer = NULL;
    for (int i = 0; signer != NULL && i < sk_X509_num(all); i++) {
        X509 *x = sk_X509_value(all, i);
        issuer = EVP_PKEY_eq(X509_get0_pubkey(x), signer) == 1 ? x : issuer;
    }
    struct status *st = issuer != NULL
                            ? issue(o, issuer, signer, out)
                            : status_new(INVALID, "the key of the certificate authority is "
                                                  "damaged, or matches no certificate in ca.crt");
    EVP_PKEY_free(signer);
    sk_X509_pop_free(all, X509_free);
    return st;
}
