/*
 * sherd_sim: whole clusters under faults, from a seed.
 *
 *   sherd_sim --seed N [--seeds COUNT] [--nodes N] [--loops N] [--bug NAME] [--isolation rc|rr]
 *             [--workload NAME] [--expect-failure] [--calm] [--damage] [--lost-disk] [--trace]
 *             [--partial] [--fault NAME] [--cluster-version N] [--equal-settings] [--standby]
 *             [--no-detours] [--readers]
 *
 * Each seed runs in a process of its own: three nodes (every fourth seed: five) with metadata,
 * shards and routers, the key space cut into three shards, clients on every node, a nemesis that
 * crashes nodes (losing unsynced writes), fails and fills disks, cuts and slows the network, slows
 * disks, pauses nodes, makes clocks drift, moves leaderships, splits shards and drains
 * nodes. Then everything heals, clients end, and the checkers look: list-append histories are
 * strictly serializable (those of the weaker levels: no G0, G1, lost update), acknowledged writes
 * are there once, one of several inserts of a key has won, money is conserved in every snapshot,
 * replicas are equal, and the cluster made progress after the faults.
 *
 * --partial: broken links and lost leaders instead (partial.h), during which clients must keep
 * committing (progress.h). --fault names one of them, and implies --partial.
 *
 * --damage: disks also damage what they hold (atlas.h), as they do in some seeds without it.
 * --lost-disk: likewise, a node loses its stores and rejoins (lost_disk.h).
 *
 * --readers: each node has clients that only read (readers.h), as it has in a third of the seeds
 * without it. A run fails if it has several such seeds, and no lease has served a read beside a writer.
 *
 * --standby: a primary and its standby instead, which change roles (standby/sites.h).
 *
 * Exit: 0 fine, 1 a consistency check failed, 3 the cluster did not get on, a signal: an assertion.
 * --expect-failure: success is that some seed fails a check or an assertion; prints how many it
 * took and which. That a run gets stuck does not count. --isolation runs the strictly checked
 * clients at a weaker level, to the same end.
 */
#include "child.h"
#include "cluster.h"
#include "partial.h"
#include "sherd_sim.h"

#include "base/buggify.h"
#include "base/log.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct one_seed {
    uint64_t seed;
    const struct sim_options *options;
};

static int seed_body(void *ctx)
{
    const struct one_seed *x = ctx;
    return (x->options->standby ? standby_run_seed : sim_run_seed)(x->seed, x->options);
}

static struct {
    unsigned long long seeds, reads, beside_writers;
} leased;

static void seed_line(void *ctx, const char *line)
{
    const struct one_seed *x = ctx;
    unsigned long long reads, beside_writers;
    if (sscanf(line, SIM_LEASES_LINE, &reads, &beside_writers) == 2) {
        leased.seeds++;
        leased.reads += reads;
        leased.beside_writers += beside_writers;
    }
    if (x->options->trace || x->options->calm) {
        puts(line);
    }
}

/* One seed in a process of its own. */
static int run_child(uint64_t seed, const struct sim_options *options, char *text, size_t size)
{
    struct one_seed x = {seed, options};
    return child_run(&(struct child_run){seed_body, seed_line, &x}, text, size);
}

/* One seed may have no leases at all, because of its settings and faults. */
static bool are_leases_tested(void)
{
    if (leased.seeds > 0) {
        printf("%llu seeds with readers, " SIM_LEASES_LINE "\n", leased.seeds, leased.reads,
               leased.beside_writers);
    }
    bool are = leased.seeds < 4 || leased.beside_writers > 0;
    if (!are) {
        printf("FAILED: no lease has served a read beside a writer\n");
    }
    return are;
}

int main(int argc, char **argv)
{
    static const struct option longs[] = {
        {"seed", required_argument, NULL, 's'},
        {"seeds", required_argument, NULL, 'n'},
        {"pieces", required_argument, NULL, 'P'},
        {"nodes", required_argument, NULL, 'N'},
        {"loops", required_argument, NULL, 'L'},
        {"bug", required_argument, NULL, 'b'},
        {"expect-failure", no_argument, NULL, 'e'},
        {"equal-settings", no_argument, NULL, 'E'},
        {"no-detours", no_argument, NULL, 'D'},
        {"damage", no_argument, NULL, 'd'},
        {"lost-disk", no_argument, NULL, 'l'},
        {"readers", no_argument, NULL, 'r'},
        {"calm", no_argument, NULL, 'c'},
        {"isolation", required_argument, NULL, 'i'},
        {"trace", no_argument, NULL, 't'},
        {"workload", required_argument, NULL, 'w'},
        {"partial", no_argument, NULL, 'p'},
        {"standby", no_argument, NULL, 'S'},
        {"fault", required_argument, NULL, 'f'},
        {"cluster-version", required_argument, NULL, 'V'},
        {NULL, 0, NULL, 0},
    };
    uint64_t seed = 1, seeds = 1;
    struct sim_options o = {.isolation = TXN_SERIALIZABLE};
    int c;
    bool expect_failure = false;
    while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
        switch (c) {
        case 's':
            seed = strtoull(optarg, NULL, 10);
            break;
        case 'n':
            seeds = strtoull(optarg, NULL, 10);
            break;
        case 'P':
            o.pieces = strtoull(optarg, NULL, 10);
            break;
        case 'N':
            o.nodes = atoi(optarg);
            break;
        case 'L':
            o.loops = (unsigned)atoi(optarg);
            if (o.loops < 1 || o.loops > CLUSTER_LOOPS_MAX) {
                fprintf(stderr, "--loops is 1 to %d\n", CLUSTER_LOOPS_MAX);
                return 2;
            }
            break;
        case 'b':
            if (!bug_set(optarg, true)) {
                fprintf(stderr, "there is no bug \"%s\"\n", optarg);
                return 2;
            }
            break;
        case 'i':
            if (strcmp(optarg, "rc") != 0 && strcmp(optarg, "rr") != 0) {
                fprintf(stderr, "--isolation is rc or rr\n");
                return 2;
            }
            o.isolation = strcmp(optarg, "rc") == 0 ? TXN_READ_COMMITTED : TXN_REPEATABLE_READ;
            break;
        case 'w':
            if (!sim_has_workload(optarg)) {
                fprintf(stderr, "there is no workload \"%s\"\n", optarg);
                return 2;
            }
            o.workload = optarg;
            break;
        case 'p':
            o.partial = true;
            break;
        case 'S':
            o.standby = true;
            break;
        case 'f':
            if (!partial_has_fault(optarg)) {
                fprintf(stderr, "there is no fault \"%s\"\n", optarg);
                return 2;
            }
            o.partial = true;
            o.fault = optarg;
            break;
        case 'V':
            o.cluster_version = version_parse(slice_str(optarg));
            if (o.cluster_version < VERSION_FROM || o.cluster_version > VERSION_TO) {
                fprintf(stderr, "--cluster-version is %u to %u\n", VERSION_FROM, VERSION_TO);
                return 2;
            }
            break;
        case 'e':
            expect_failure = true;
            break;
        case 'E':
            o.equal_settings = true;
            break;
        case 'D':
            o.no_detours = true;
            break;
        case 'd':
            o.damage = true;
            break;
        case 'l':
            o.lost_disk = true;
            break;
        case 'r':
            o.readers = true;
            break;
        case 'c':
            o.calm = true;
            break;
        case 't':
            o.trace = true;
            break;
        default:
            fprintf(stderr,
                    "usage: sherd_sim --seed N [--seeds COUNT] [--nodes N] [--bug NAME] "
                    "[--isolation rc|rr] [--workload NAME] [--expect-failure] "
                    "[--damage] [--lost-disk] [--readers] "
                    "[--calm] [--pieces BYTES] [--equal-settings] [--standby] "
                    "[--partial] [--fault NAME] [--no-detours] [--cluster-version N] [--trace]\n");
            return 2;
        }
    }
    log_set_level(o.trace ? LOG_DEBUG : LOG_ERROR);
    if (seeds == 1 && !expect_failure) {
        return seed_body(&(struct one_seed){seed, &o});
    }
    uint64_t failed = 0, stuck = 0;
    for (uint64_t i = 0; i < seeds; i++) {
        char text[512] = "";
        int code = run_child(seed + i, &o, text, sizeof(text));
        if (code == EXIT_STUCK) {
            stuck++;
        } else if (code != 0) {
            failed++;
        }
        if (expect_failure && code != 0 && code != EXIT_STUCK) {
            printf("caught by seed %llu, the %llu. tried (%llu stuck before): %s\n",
                   (unsigned long long)(seed + i), (unsigned long long)(i + 1),
                   (unsigned long long)stuck, text);
            return 0;
        }
        if (code != 0 && !expect_failure) {
            printf("%s\n", text);
            if (code > 128) {
                printf("FAILED seed %llu: signal %d\n", (unsigned long long)(seed + i), code - 128);
            }
            fflush(stdout);
        }
    }
    bool is_tested = are_leases_tested();
    printf("%llu seeds, %llu failed, %llu stuck\n", (unsigned long long)seeds,
           (unsigned long long)failed, (unsigned long long)stuck);
    return expect_failure || failed + stuck > 0 || !is_tested ? 1 : 0;
}
