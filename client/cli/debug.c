/*
 * sherd debug bundle: asks one node for the state of the cluster, then through it each node for its
 * own files, and writes all of them into one compressed tar archive.
 */
#include "base/scoped.h"
#include "cli.h"
#include "cluster.h"

#include <zlib.h>

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <inttypes.h>
#include <time.h>
#include <unistd.h>

#define TIMEOUT_MS 60000
#define BLOCK 512

struct bundle {
    const char *host, *path;
    uint16_t port;
    char folder[48]; /* inside the archive */
    time_t now;
    gzFile file;
};

static struct status *put_bytes(struct bundle *b, const void *data, size_t len)
{
    return len == 0 || gzfwrite(data, len, 1, b->file) == 1
               ? NULL
               : status_new(IO, "cannot write \"%s\": %s", b->path, strerror(errno));
}

/* One member in the ustar format. */
static struct status *put_file(struct bundle *b, const char *folder, const char *name,
                               struct slice content)
{
    static const char zeros[BLOCK];
    char head[BLOCK] = {0};
    if (strchr(name, '/') != NULL ||
        snprintf(head, 100, "%s/%s%s", b->folder, folder, name) >= 100) {
        return status_new(CORRUPT, "the node sent a file with the unusable name \"%.100s\"", name);
    }
    memcpy(head + 100, "0000600", 8); /* mode */
    memcpy(head + 108, "0000000", 8); /* owner */
    memcpy(head + 116, "0000000", 8); /* group */
    (void)snprintf(head + 124, 12, "%011o", (unsigned)content.len);
    (void)snprintf(head + 136, 12, "%011o", (unsigned)b->now);
    memset(head + 148, ' ', 8); /* The checksum counts its own field as spaces. */
    head[156] = '0';            /* a regular file */
    memcpy(head + 257, "ustar", 6);
    memset(head + 263, '0', 2);
    unsigned sum = 0;
    for (size_t i = 0; i < BLOCK; i++) {
        sum += (uint8_t)head[i];
    }
    (void)snprintf(head + 148, 7, "%06o", sum & 0777777);
    TRY(put_bytes(b, head, BLOCK));
    TRY(put_bytes(b, content.data, content.len));
    return put_bytes(b, zeros, (BLOCK - content.len % BLOCK) % BLOCK);
}

static struct status *put_files(struct bundle *b, const char *folder,
                                const Sherd__V1__NodeReport *r)
{
    for (size_t i = 0; i < r->n_files; i++) {
        const Sherd__V1__BundleFile *f = r->files[i];
        TRY(put_file(b, folder, f->name, slice_make(f->content.data, f->content.len)));
    }
    return NULL;
}

static struct status *ask(const struct bundle *b, const Sherd__V1__NodeReportRequest *q,
                          struct arena *a, Sherd__V1__NodeReport **out)
{
    return cluster_call(b->host, b->port, TIMEOUT_MS, "/sherd.v1.Admin/Report", q,
                        &sherd__v1__node_report__descriptor, a, (void **)out);
}

/* A node that does not answer gets a file that says why. */
static struct status *put_node(struct bundle *b, uint64_t node_id, size_t *io_reached)
{
    SCOPED_ARENA(a);
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    Sherd__V1__NodeReport *report = NULL;
    q.node_id = node_id;
    q.node_files = true;
    const char *folder = arena_printf(a, "node%" PRIu64 "/", node_id);
    struct status *st = ask(b, &q, a, &report);
    if (st == NULL) {
        ++*io_reached;
        return put_files(b, folder, report);
    }
    const char *why = arena_printf(a, "%s\n", st->message);
    status_free(st);
    (void)fprintf(stderr, "WARNING:  node %" PRIu64 " is left out: %s", node_id, why);
    return put_file(b, folder, "missing.txt", slice_str(why));
}

static struct status *write_bundle(struct bundle *b, const Sherd__V1__NodeReport *cluster,
                                   size_t *out_reached)
{
    static const char end[2 * BLOCK];
    int fd = open(b->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return status_hint(status_new(IO, "cannot create \"%s\": %s", b->path, strerror(errno)),
                           "Name another file with -o.");
    }
    b->file = gzdopen(fd, "wb");
    struct status *st = put_files(b, "", cluster);
    for (size_t i = 0; i < cluster->n_node_ids && st == NULL; i++) {
        st = put_node(b, cluster->node_ids[i], out_reached);
    }
    if (st == NULL) {
        st = put_bytes(b, end, sizeof(end));
    }
    if (gzclose(b->file) != Z_OK && st == NULL) {
        st = status_new(IO, "cannot write \"%s\": %s", b->path, strerror(errno));
    }
    if (st != NULL) {
        (void)unlink(b->path);
    }
    return st;
}

int command_debug(int argc, char **argv)
{
    struct bundle b = {.host = HOST_DEFAULT, .port = SHERD_DEFAULT_PORT, .now = time(NULL)};
    for (int c = getopt(argc, argv, "h:p:o:"); c != -1; c = getopt(argc, argv, "h:p:o:")) {
        if (c == 'h') {
            b.host = optarg;
        } else if (c == 'o') {
            b.path = optarg;
        } else if (c != 'p') {
            return usage_error("debug", "wrong arguments");
        } else if (!parse_port(optarg, &b.port)) {
            return usage_error("debug", "\"%s\" is not a port", optarg);
        }
    }
    if (optind != argc - 1 || strcmp(argv[optind], "bundle") != 0) {
        return usage_error("debug", "expected \"bundle\"");
    }
    SCOPED_ARENA(a);
    struct tm utc;
    (void)strftime(b.folder, sizeof(b.folder), "sherd-debug-%Y%m%d-%H%M%S", gmtime_r(&b.now, &utc));
    b.path = b.path != NULL ? b.path : arena_printf(a, "%s.tar.gz", b.folder);
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    Sherd__V1__NodeReport *cluster = NULL;
    q.cluster_files = true;
    size_t reached = 0;
    struct status *st = ask(&b, &q, a, &cluster);
    if (st == NULL) {
        st = write_bundle(&b, cluster, &reached);
    }
    if (st != NULL) {
        return cluster_report(st);
    }
    printf("Wrote %s with the files of %zu of %zu nodes.\nIt contains no passwords or keys, but "
           "logs and shard boundaries can reveal table names and values.\n",
           b.path, reached, cluster->n_node_ids);
    return EXIT_OK;
}
