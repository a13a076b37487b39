/* sherd: the command line. Finds the command, prints the manuals, says what went wrong. */
#include "base/release.h"
#include "cli.h"

#include "cert.h"
#include <locale.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

static int command_version(int argc, char **argv);
static int command_help(int argc, char **argv);

static const struct command {
    const char *name;
    int (*run)(int argc, char **argv);
    const char *summary;
    const char *text;
} commands[] = {
    {"sql", command_sql, "SQL shell, or statements from the command line or a file",
     "usage: sherd sql [options] [sherd://USER@HOST:PORT/DATABASE]\n"
     "\n"
     "Runs SQL on a cluster through any of its nodes. Without -c and -f it reads statements from "
     "the\n"
     "terminal (\\? lists the shell's commands) or from standard input.\n"
     "\n"
     "  -h HOST        node to connect to (default 127.0.0.1); several, separated by commas, are\n"
     "                 tried in turn; HOST:PORT is possible\n"
     "  -p PORT        its gRPC port (default 7433)\n"
     "  -d DATABASE    default sherd\n"
     "  -U USER        default sherd\n"
     "  -W             ask for the password; without it $SHERD_PASSWORD is sent, if it is set\n"
     "  --certs DIR    connect with TLS: see \"sherd help cert\"\n"
     "  -c SQL         run this and end; may be repeated\n"
     "  -f FILE        run this file and end (- is standard input); may be repeated\n"
     "  -1             run all of -c and -f as one transaction\n"
     "  -v NAME=VALUE  set a variable; ON_ERROR_STOP=1: a failing statement ends a script\n"
     "  -A             unaligned output      -t  rows only, no titles, no counts\n"
     "  -F SEPARATOR   of unaligned output   -x  one line for each column\n"
     "  --csv          comma-separated output\n"
     "  -o FILE        write the results there\n"
     "  -q             do not print what statements without rows have done\n"
     "  --help         this text\n"
     "\n"
     "The data of COPY ... FROM STDIN follows the statement in its file, up to a line \\. (so the "
     "files\n"
     "of pg_dump load); for -c it is standard input. psql's long names of the options work too.\n"
     "\n"
     "exit codes: 0 well; 1 a statement failed or a file is missing; 2 no connection or wrong\n"
     "arguments; 3 a script ended at a failing statement (ON_ERROR_STOP or -1)\n"},
    {"status", command_status, "nodes, shards, leaders and lag of a cluster",
     "usage: sherd status [-h HOST] [-p PORT] [--json | --check]\n"
     "\n"
     "Asks any node of the cluster (default 127.0.0.1, gRPC port 7433).\n"
     "\n"
     "  --json   the same as one JSON object\n"
     "  --certs DIR   connect with TLS: see \"sherd help cert\"\n"
     "  --check  one line for monitoring; exit code 0 all is well, 1 a node or a replica is\n"
     "           missing or short of space, or a rescue is not acknowledged, 2 a shard has no\n"
     "           leader, replicas differ or nobody answers\n"
     "  --help   this text\n"
     "\n"
     "Nodes: STATE is up when the metadata leader has heard of the node lately; SILENT is since "
     "when\n"
     "it has not; SHARDS and LEADS count its replicas and the groups that it leads. Shards: the "
     "range\n"
     "of keys in hexadecimal, the leading node, the nodes that have a replica, LAG = log entries "
     "that\n"
     "the slowest live replica has yet to get, or to apply.\n"
     "\n"
     "exit codes: 0 well; 1 the node answered with an error; 2 no connection or wrong arguments\n"},
    {"check", command_check, "compare indexes with their tables, and verify constraints",
     "usage: sherd check [options] [-d DATABASE] [TABLE...]\n"
     "       sherd check [options] --all\n"
     "       sherd check --replicas [--shard ID] [-h HOST] [-p PORT]\n"
     "\n"
     "Looks for damaged data in the named tables, or in the whole database. It reads one "
     "snapshot,\n"
     "takes no locks and changes nothing. For each finding it prints the row and the remedy. A\n"
     "TABLE is written as in SQL, such as shop.orders or '\"Order\"'.\n"
     "\n"
     "  -d DATABASE      default sherd\n"
     "  --all            every database that takes connections, one after the other\n"
     "  --rate SIZE      how much it reads in a second (default 32MB); 0 is no limit\n"
     "  --replicas       instead, compare the rows of each shard's replicas, as $SHERD_USER. A\n"
     "                   replica that differs from the majority is stopped, copied aside and "
     "rebuilt\n"
     "  --shard ID       with --replicas: only this shard\n"
     "  -q               do not print progress and other notices\n"
     "  -h HOST, -p PORT the node that does the work (default 127.0.0.1, gRPC port 7433)\n"
     "  -U USER          default $SHERD_USER or sherd; the password is $SHERD_PASSWORD\n"
     "  --certs DIR      connect with TLS: see \"sherd help cert\"\n"
     "  --help           this text\n"
     "\n"
     "exit codes: 0 no damage; 1 damage was found; 2 no damage was found, but something could not\n"
     "be checked, or there is no connection, or the arguments are wrong\n"},
    {"local", command_local,
     "a cluster on this machine: up, status, down, kill, start, add, remove",
     "usage: sherd local up [--nodes N] [--dir DIR] [--sql-port P] [--secure] [--postgres V]\n"
     "       sherd local status [--dir DIR]\n"
     "       sherd local down [--dir DIR]\n"
     "       sherd local kill N [--dir DIR]\n"
     "       sherd local start N [--dir DIR]\n"
     "       sherd local add [--dir DIR]\n"
     "       sherd local remove N [--dir DIR]\n"
     "\n"
     "A cluster of N server processes on loopback, for development and to try things out.\n"
     "\n"
     "  up        starts it, or what of it is not running; comes back when it answers\n"
     "  status    its nodes: process, ports, what they lead\n"
     "  down      stops it (SIGTERM, after 10 s SIGKILL); the data stays, up goes on with it\n"
     "  kill N    ends node N as a crash would (SIGKILL)\n"
     "  start N   starts node N again\n"
     "  add       starts one more node, which joins the running cluster\n"
     "  remove N  moves the replicas of node N to the others, stops it and deletes its folder\n"
     "\n"
     "  --nodes N      default 3, at most 16; how many the first up starts\n"
     "  --dir DIR      default ~/.sherd/local; it may be moved while the cluster is down\n"
     "  --sql-port P   default 7432; node i listens on P+10(i-1) for PostgreSQL clients, on the "
     "three\n"
     "                 ports after it for gRPC, Raft and HTTP; fixed by the first up\n"
     "  --secure       TLS on all ports: certificates in DIR/certs, the password in DIR/password\n"
     "  --postgres V   the version of PostgreSQL that clients see: 15 (default) or 17\n"
     "  --help         this text\n"
     "\n"
     "The server is $SHERDD, else the sherdd beside this program, else the one in PATH. User "
     "sherd,\n"
     "database sherd, no password. Each node has its own folder in DIR, with sherd.yaml, data and "
     "log.\n"
     "\n"
     "exit codes: 0 well; 1 it failed, the message says why; 2 wrong arguments\n"},
    {"node", command_node, "take a node out of service, for a while or for good",
     "usage: sherd node drain N [--for TIME] [-h HOST] [-p PORT]\n"
     "       sherd node remove N [-h HOST] [-p PORT]\n"
     "       sherd node replace N [--by M] [-h HOST] [-p PORT]\n"
     "       sherd node keep N [-h HOST] [-p PORT]\n"
     "       sherd node members 3|5 [-h HOST] [-p PORT]\n"
     "\n"
     "  drain     node N gives its leaderships away and takes no new sessions; it keeps its\n"
     "            replicas, also while it is stopped. A restart or TIME (30m) ends that\n"
     "  remove    all that node N has moves to others; then its server ends. It may be dead\n"
     "  replace   the same, and node M, which has joined, gets it\n"
     "  keep      takes back a drain, or a removal that has not ended\n"
     "  members   how many the metadata group should have\n"
     "\n"
     "  -h HOST, -p PORT any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --help           this text\n"
     "\n"
     "The command shows the progress and returns at the end. The cluster goes on without it.\n"
     "\n"
     "exit codes: 0 well; 1 it was refused; 2 no connection or wrong arguments\n"},
    {"shard", command_shard, "list shards; split, merge, move or lead one by hand",
     "usage: sherd shard list [-h HOST] [-p PORT]\n"
     "       sherd shard split ID [--at ROW] [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard merge ID [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard move ID --from N --to M [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard lead ID --node N [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard release ID [-h HOST] [-p PORT]\n"
     "       sherd shard balance on|off [-h HOST] [-p PORT]\n"
     "\n"
     "  list      keys, leader, nodes and size of each shard\n"
     "  split     cuts it in the middle of its data, or before a row\n"
     "  merge     it takes in the shard after it\n"
     "  move      its replica on node N goes to node M\n"
     "  lead      node N leads it whenever it can\n"
     "  release   balancing may undo move and lead\n"
     "  balance   off: nothing moves or is merged but by hand and for repairs\n"
     "\n"
     "  --dry-run        checks it and tells what would be done\n"
     "  --at ROW         a table and values of its primary key: 'table orders (5000)'\n"
     "  -h HOST, -p PORT any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --help           this text\n"
     "\n"
     "exit codes: 0 well; 1 it was refused; 2 no connection or wrong arguments\n"},
    {"rescue", command_rescue, "go on after a majority of the copies is lost for good",
     "usage: sherd rescue --lost N,M [--cluster NAME --accept-loss] [-h HOST] [-p PORT]\n"
     "       sherd rescue --acknowledge [-h HOST] [-p PORT]\n"
     "\n"
     "The last resort. Each shard that has lost its majority goes on from its best copy that is\n"
     "left. Commits that only the lost nodes had are lost, also parts of transactions. If the\n"
     "metadata group has no majority, run sherdd --rescue-metadata first.\n"
     "\n"
     "  --lost N,M       these nodes never come back; wipe their disks\n"
     "  --cluster NAME   the name of the cluster, to be sure\n"
     "  --accept-loss    do it; without this the shards are only listed\n"
     "  --acknowledge    status and alert stop telling what was rescued\n"
     "  -h HOST, -p PORT any node that is left (default 127.0.0.1, gRPC port 7433)\n"
     "  --help           this text\n"
     "\n"
     "exit codes: 0 well; 1 nothing was done; 2 no connection or wrong arguments\n"},
    {"backup", command_backup, "take, list, verify and expire backups",
     "usage: sherd backup run ARCHIVE [--full]\n"
     "       sherd backup run [--database D] [--table T]... URL\n"
     "       sherd backup status [ARCHIVE]\n"
     "       sherd backup list [ARCHIVE | URL]\n"
     "       sherd backup verify [--quick] ARCHIVE | URL\n"
     "       sherd backup expire --keep TIME URL\n"
     "\n"
     "An ARCHIVE is made in SQL, by CREATE ARCHIVE, and has a schedule. A URL is file:///folder "
     "or\n"
     "s3://bucket/prefix?endpoint=https://host. With one, list, verify and expire need no "
     "cluster.\n"
     "\n"
     "  run      brings the archive up to now; or one full backup, by default of the cluster\n"
     "  status   window, lag and errors of archives; progress of backups and restores\n"
     "  verify   reads and checks every file; --quick only looks whether all are there\n"
     "  expire   deletes what is not needed for the last TIME (14d), never the newest backup\n"
     "\n"
     "  -h HOST, -p PORT, -U USER   any node (default 127.0.0.1, gRPC port 7433); a superuser\n"
     "  --key-file FILE, --credentials-file FILE, --ca-file FILE\n"
     "                              without a cluster: as backup.* of a server\n"
     "  --json                      the result as JSON\n"
     "\n"
     "exit codes: 0 well; 1 it failed or was refused, or status has found a damaged archive;\n"
     "2 no connection or wrong arguments\n"},
    {"restore", command_restore, "bring a cluster, a database or tables back",
     "usage: sherd restore [--database D] [--table T]... [--as NAME] [--at MOMENT] [--dry-run]\n"
     "                     ARCHIVE | URL\n"
     "\n"
     "Without --database and --table it restores the whole cluster into an empty one. Tables come\n"
     "into database D. It never overwrites a table. The cluster goes on without the command.\n"
     "\n"
     "  --as NAME     another name for the database or table\n"
     "  --at MOMENT   2026-12-18 10:05:00+00, or a value of sherd_snapshot(); default: the newest\n"
     "  --dry-run     whether the URL has all files for the moment; needs no cluster\n"
     "\n"
     "  -h HOST, -p PORT, -U USER   any node (default 127.0.0.1, gRPC port 7433); a superuser\n"
     "  --key-file FILE, --credentials-file FILE   without a cluster: as backup.* of a server\n"
     "  --json                      the result as JSON\n"
     "\n"
     "exit codes: 0 well; 1 it failed or was refused; 2 no connection or wrong arguments\n"},
    {"upgrade", command_upgrade, "how far an upgrade of the servers is, and its end",
     "usage: sherd upgrade status [-h HOST] [-p PORT] [--json]\n"
     "       sherd upgrade finish [-h HOST] [-p PORT] [--without NODE]...\n"
     "\n"
     "Servers are upgraded one by one. Until the upgrade is finished each of them may go back to "
     "the\n"
     "old release, and what is new in the way data is stored or sent waits.\n"
     "\n"
     "  status           the release of each node, and what is left to do\n"
     "  finish           switches the new forms on; there is no way back after it\n"
     "  --without NODE   a node that is down and still has the old release; it will have to start "
     "with\n"
     "                   the new one\n"
     "  -h HOST, -p PORT any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --help           this text\n"
     "\n"
     "exit codes: 0 well; 1 it was refused, the message says why; 2 no connection or wrong "
     "arguments\n"},
    {"audit", command_audit, "check that audit logs are whole",
     "usage: sherd audit verify FILE...\n"
     "\n"
     "Follows the chain of hashes through audit.log and its rotated files, in any order and of\n"
     "any nodes. It needs no server. For each file it prints the last hash.\n"
     "\n"
     "  --help   this text\n"
     "\n"
     "exit codes: 0 whole; 1 a line or a file is missing or changed; 2 wrong arguments\n"},
    {"debug", command_debug, "collects what a bug report needs from all nodes",
     "usage: sherd debug bundle [-h HOST] [-p PORT] [-o FILE]\n"
     "\n"
     "Writes one .tar.gz file with the cluster's status and jobs, and with the logs, settings,\n"
     "metrics, history and call stacks of every node that can be reached. It needs no majority.\n"
     "It asks through any one node (default 127.0.0.1, gRPC port 7433), as a superuser.\n"
     "\n"
     "  -o FILE       default sherd-debug-DATE-TIME.tar.gz; the file must not exist\n"
     "  --certs DIR   connect with TLS: see \"sherd help cert\"\n"
     "\n"
     "exit codes: 0 the file is written, also if nodes are missing; 1 it failed; 2 no connection\n"
     "or wrong arguments\n"},
    {"cert", command_cert, "certificates for TLS: an authority, nodes, clients",
     "usage: sherd cert create-ca [options]\n"
     "       sherd cert create-node ID HOST... [options]\n"
     "       sherd cert create-client ROLE [options]\n"
     "\n"
     "  create-ca       ca.crt, for everybody; ca.key, which signs and belongs on no node\n"
     "  create-node     node.ID.crt and .key; HOST: its node.host and all that clients call it\n"
     "  create-client   client.ROLE.crt and .key: whoever has them logs in as that role\n"
     "\n"
     "  --dir DIR       where they are (default $SHERD_CERTS, else certs); a node's tls.dir\n"
     "  --ca-key FILE   instead of DIR/ca.key\n"
     "  --days N        how long it is valid (default 825; an authority 3650)\n"
     "  --replace       a new one in place of one that exists; ca.crt keeps the old ones too\n"
     "  --help          this text\n"
     "\n"
     "Every other command connects with TLS when --certs DIR or $SHERD_CERTS names such a\n"
     "folder, and shows its user's certificate if that is there. Administration logs in as\n"
     "$SHERD_USER (default sherd), by that certificate or by $SHERD_PASSWORD.\n"
     "\n"
     "exit codes: 0 well; 1 it failed, the message says why; 2 wrong arguments\n"},
    {"version", command_version, "the version of this program", "usage: sherd version\n"},
    {"help", command_help, "this list, or the manual of a command",
     "usage: sherd help [COMMAND]\n"},
};

#define COMMAND_COUNT (sizeof(commands) / sizeof(commands[0]))

static void print_overview(FILE *out)
{
    (void)fprintf(out, "usage: sherd COMMAND [arguments]\n\n");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        (void)fprintf(out, "  %-9s %s\n", commands[i].name, commands[i].summary);
    }
    (void)fprintf(out, "\n\"sherd help COMMAND\" or \"sherd COMMAND --help\" tells more.\n");
}

static const struct command *find(const char *name)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}

bool help_print(FILE *out, const char *command)
{
    const struct command *c = find(command);
    if (c != NULL) {
        (void)fputs(c->text, out);
    }
    return c != NULL;
}

int usage_error(const char *command, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)fputs("sherd: ", stderr);
    (void)vfprintf(stderr, fmt, args);
    va_end(args);
    (void)fprintf(stderr, "\nTry \"sherd%s%s --help\".\n", command == NULL ? "" : " ",
                  command == NULL ? "" : command);
    return EXIT_USAGE;
}

int report(struct status *st, int code)
{
    (void)fflush(stdout);
    (void)fprintf(stderr, "sherd: %s\n", st->message);
    if (st->detail != NULL) {
        (void)fprintf(stderr, "DETAIL:  %s\n", st->detail);
    }
    if (st->hint != NULL) {
        (void)fprintf(stderr, "HINT:  %s\n", st->hint);
    }
    status_free(st);
    return code;
}

bool parse_number(const char *s, long min, long max, long *out)
{
    char *end;
    long v = strtol(s, &end, 10);
    if (*s == '\0' || *end != '\0' || v < min || v > max) {
        return false;
    }
    *out = v;
    return true;
}

bool parse_port(const char *s, uint16_t *out)
{
    long v;
    if (!parse_number(s, 1, 65535, &v)) {
        return false;
    }
    *out = (uint16_t)v;
    return true;
}

static int command_version(int argc, char **argv)
{
    (void)argc;
    (void)argv;
    printf("sherd %s (%s)\n", release_version, release_commit);
    return EXIT_OK;
}

static int command_help(int argc, char **argv)
{
    if (argc < 2) {
        print_overview(stdout);
        return EXIT_OK;
    }
    return help_print(stdout, argv[1]) ? EXIT_OK
                                       : usage_error(NULL, "there is no command \"%s\"", argv[1]);
}

int main(int argc, char **argv)
{
    (void)setlocale(LC_ALL, "");
    (void)setlocale(LC_NUMERIC, "C");
    /* gRPC's own resolver waits for a name server even if /etc/hosts has the name. */
    (void)setenv("GRPC_DNS_RESOLVER", "native", 0);
    certs_take_option(&argc, argv);
    if (argc < 2) {
        print_overview(stderr);
        return EXIT_USAGE;
    }
    const char *name = argv[1];
    argc--;
    argv++;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0 && help_print(stdout, name)) {
            return EXIT_OK;
        }
        if (strcmp(argv[i], "--") == 0) {
            break;
        }
    }
    bool is_help = strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0;
    const struct command *c = find(is_help                          ? "help"
                                   : strcmp(name, "--version") == 0 ? "version"
                                                                    : name);
    return c != NULL ? c->run(argc, argv) : usage_error(NULL, "there is no command \"%s\"", name);
}
