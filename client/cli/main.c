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
    {"sql", command_sql, "run SQL in a shell, from the command line or from a file",
     "usage: sherd sql [options] [DATABASE [USER] | sherd://USER@HOST:PORT/DATABASE]\n"
     "\n"
     "Runs SQL on a cluster through any of its nodes. Without -c and -f, it reads statements\n"
     "from the terminal (\\? lists the shell's commands) or from standard input.\n"
     "\n"
     "  -h HOST        node to connect to, as HOST or HOST:PORT (default 127.0.0.1); several\n"
     "                 nodes, separated by commas, are tried in turn\n"
     "  -p PORT        gRPC port of the node (default 7433)\n"
     "  -d DATABASE    database to connect to (default sherd)\n"
     "  -U USER        role to log in as (default $SHERD_USER or sherd)\n"
     "  -W             prompt for the password; otherwise $SHERD_PASSWORD is sent, if it is set\n"
     "  --certs DIR    connect with TLS; see \"sherd help cert\"\n"
     "  -c SQL         run this statement and exit; may be repeated\n"
     "  -f FILE        run this file and exit (- is standard input); may be repeated\n"
     "  -1             run all of -c and -f as one transaction\n"
     "  -v NAME=VALUE  set a variable; with ON_ERROR_STOP=1, an error stops a script\n"
     "  -A             print unaligned output\n"
     "  -t             print rows only, without headers and row counts\n"
     "  -F SEPARATOR   set the field separator of unaligned output\n"
     "  -x             print one line for each column\n"
     "  --csv          print comma-separated output\n"
     "  -o FILE        write the results to this file\n"
     "  -q             do not print command tags\n"
     "  --help         show this text\n"
     "\n"
     "The data of COPY ... FROM STDIN follows the statement in its file, up to a line \\. as in\n"
     "the files of pg_dump. With -c, it is read from standard input. psql's long option names\n"
     "and most of its other options work too; see docs/reference/shell.md.\n"
     "\n"
     "exit codes: 0 success; 1 a file is missing, or a statement failed (in a script, unless\n"
     "ON_ERROR_STOP=off); 2 invalid arguments, or the connection failed or was lost; 3 a script\n"
     "stopped at an error (ON_ERROR_STOP or -1) or an unsupported command; 130 Ctrl-C ended the "
     "shell\n"},
    {"status", command_status, "show the nodes, shards, leaders and replication lag of a cluster",
     "usage: sherd status [-h HOST] [-p PORT] [--json | --check]\n"
     "\n"
     "Shows the state of the cluster. Any node can answer.\n"
     "\n"
     "  --json            print one JSON object\n"
     "  --check           print one line for monitoring, and exit with 0 if the cluster is\n"
     "                    healthy; with 1 for a warning, such as a node that is down, a failing\n"
     "                    archive or a stopped subscription; and with 2 if a shard has no leader,\n"
     "                    replicas differ or no node answers. docs/operating/alerts.md lists all\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "Nodes: STATE is up if the metadata leader has recently received a heartbeat from the node,\n"
     "and SILENT is the time since the last one. SHARDS counts the node's replicas, and LEADS the\n"
     "Raft groups that it leads.\n"
     "Shards: the key range in hexadecimal, the leader, and the nodes that have a replica. LAG is\n"
     "the number of log entries that the slowest live replica has yet to receive or apply.\n"
     "\n"
     "exit codes: 0 success; 1 the node returned an error; 2 no connection or invalid arguments\n"},
    {"bisect", command_bisect, "find the commit at which a condition became false",
     "usage: sherd bisect [options] [-d DATABASE] \"SELECT CONDITION\" [TABLE...]\n"
     "\n"
     "Evaluates the condition at earlier times, within storage.gc_ttl, until it has the commit at\n"
     "which it changed from true to false or NULL. Then it prints the rows that this commit\n"
     "changed in the named tables, or in the whole database. It changes nothing.\n"
     "\n"
     "  -d DATABASE       database to search (default sherd)\n"
     "  --good TIME       a time at which the condition was true, such as -10min\n"
     "  -U USER           role to log in as (default $SHERD_USER or sherd), with $SHERD_PASSWORD\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "\n"
     "exit codes: 0 the commit was found; 1 it was not; 2 wrong arguments, or no connection.\n"},
    {"check", command_check, "verify indexes and constraints, or compare replicas",
     "usage: sherd check [options] [-d DATABASE] [TABLE...]\n"
     "       sherd check [options] --all\n"
     "       sherd check --replicas [--shard ID] [-h HOST] [-p PORT]\n"
     "\n"
     "Looks for corrupt data in the named tables, or in the whole database. It reads one\n"
     "snapshot, takes no locks and changes nothing. For each finding it prints the row and the\n"
     "remedy. A TABLE is written as in SQL, such as shop.orders or '\"Order\"'.\n"
     "\n"
     "  -d DATABASE       database to check (default sherd)\n"
     "  --all             check every database that accepts connections, one after the other\n"
     "  --rate SIZE       read at most this much in a second (default 32MB); 0 is no limit\n"
     "  --replicas        instead, have each node read its files and repair damaged ones, and "
     "then\n"
     "                    compare the rows of each shard's replicas, as $SHERD_USER; a replica\n"
     "                    that differs from the majority is stopped, saved and rebuilt\n"
     "  --shard ID        with --replicas, only compare this shard; 1 is the metadata group\n"
     "  -q                do not print progress and other notices\n"
     "  -U USER           role to log in as (default $SHERD_USER or sherd), with $SHERD_PASSWORD\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 no corruption; 1 corruption was found; 2 none was found, but the check is\n"
     "incomplete, there is no connection, or the arguments are invalid\n"},
    {"watch", command_watch, "print the changes of tables as JSON lines",
     "usage: sherd watch [options] [TABLE...]\n"
     "\n"
     "Prints each change that commits from now on as one line of JSON, in the order of the\n"
     "commits. Without a TABLE it prints those of the whole database. A TABLE is written as in\n"
     "SQL. The role must be a superuser or have the REPLICATION attribute. Nothing is left behind\n"
     "when the command ends.\n"
     "\n"
     "  -d DATABASE       database to watch (default sherd)\n"
     "  -n COUNT          exit after this many changes\n"
     "  -q                do not announce the start on standard error\n"
     "  -U USER           role to log in as (default $SHERD_USER or sherd), with $SHERD_PASSWORD\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 it was stopped, or has printed COUNT changes; 1 the command failed or lost "
     "its\n"
     "node; 2 no connection or invalid arguments\n"},
    {"local", command_local, "run a cluster on this machine, for development",
     "usage: sherd local up [--nodes N] [--dir DIR] [--sql-port P] [--secure] [--postgres V]\n"
     "       sherd local status [--dir DIR]\n"
     "       sherd local down [--dir DIR]\n"
     "       sherd local kill N [--dir DIR]\n"
     "       sherd local start N [--dir DIR]\n"
     "       sherd local damage N [--dir DIR]\n"
     "       sherd local add [--dir DIR]\n"
     "       sherd local remove N [--dir DIR]\n"
     "\n"
     "Runs a cluster of N server processes on loopback, for development and experiments.\n"
     "To change to a new release, run down and then up.\n"
     "\n"
     "  up        start the nodes that are not running, and wait until the cluster answers\n"
     "  status    show each node's process and ports, and what it leads\n"
     "  down      stop all nodes (SIGTERM, then SIGKILL after 10 s); the data is kept\n"
     "  kill N    kill node N as a crash would (SIGKILL)\n"
     "  start N   start node N again\n"
     "  damage N  flip a bit in a file with rows of node N, as a bad disk would; it is refused\n"
     "            unless the other nodes are up and have good copies\n"
     "  add       start one more node, which joins the running cluster\n"
     "  remove N  move the replicas of node N to the others, stop it and delete its directory\n"
     "\n"
     "  --nodes N      number of nodes that the first up starts (default 3, at most 16)\n"
     "  --dir DIR      directory of the cluster (default ~/.sherd/local); it can be moved while\n"
     "                 the cluster is down\n"
     "  --sql-port P   first port (default 7432), fixed by the first up; node i listens on\n"
     "                 P+10(i-1) for PostgreSQL clients, and on the next three for gRPC, Raft\n"
     "                 and HTTP\n"
     "  --secure       use TLS on all ports, with DIR/certs and the password in DIR/password\n"
     "  --postgres V   version of PostgreSQL that clients see: 15 (default), 17 or 18\n"
     "  --help         show this text\n"
     "\n"
     "The server is $SHERDD, or else the sherdd beside this program, or else the one in PATH.\n"
     "Log in as the user sherd to the database sherd, without a password. Each node has its own\n"
     "directory in DIR, with sherd.yaml, data and log.\n"
     "\n"
     "exit codes: 0 success; 1 the command failed; 2 invalid arguments\n"},
    {"node", command_node, "drain, remove or replace a node",
     "usage: sherd node drain N [--for TIME] [--force] [-h HOST] [-p PORT]\n"
     "       sherd node remove N [--force] [-h HOST] [-p PORT]\n"
     "       sherd node replace N [--by M] [--force] [-h HOST] [-p PORT]\n"
     "       sherd node keep N [-h HOST] [-p PORT]\n"
     "       sherd node members 3|5 [-h HOST] [-p PORT]\n"
     "\n"
     "  drain     move leadership and new sessions away from node N, so that it can be stopped;\n"
     "            it keeps its replicas\n"
     "  remove    decommission node N, which may be dead: move its replicas to other nodes, and\n"
     "            shut its server down\n"
     "  replace   remove node N, and move its replicas to one node that has already joined\n"
     "  keep      cancel a drain, or a removal that has not finished\n"
     "  members   set the number of members of the metadata group\n"
     "\n"
     "  --for TIME        end the drain after this time (default 30m); a restart ends it too\n"
     "  --by M            node that receives the replicas\n"
     "  --force           go ahead although the remaining voters of a group are down, lag or do\n"
     "                    not reach each other\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "The command shows the progress and waits for the end. If it is interrupted, the operation\n"
     "continues in the cluster.\n"
     "\n"
     "exit codes: 0 success; 1 the request was refused; 2 no connection or invalid arguments\n"},
    {"shard", command_shard, "list shards, or split, merge or move one manually",
     "usage: sherd shard list [-h HOST] [-p PORT]\n"
     "       sherd shard split ID [--at ROW] [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard merge ID [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard move ID --from N --to M [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard lead ID --node N [--dry-run] [-h HOST] [-p PORT]\n"
     "       sherd shard release ID [-h HOST] [-p PORT]\n"
     "       sherd shard balance on|off [-h HOST] [-p PORT]\n"
     "\n"
     "  list      show the key range, leader, nodes and size of each shard\n"
     "  split     split a shard in the middle of its data, or before a row\n"
     "  merge     merge a shard with the next one\n"
     "  move      move the shard's replica from node N to node M, and pin it there\n"
     "  lead      pin the shard's leadership to node N\n"
     "  release   unpin a shard after move or lead, so that it is rebalanced again\n"
     "  balance   turn automatic moves and merges on or off; lost replicas are always replaced\n"
     "\n"
     "  --dry-run         validate the request and show what would be done\n"
     "  --at ROW          split point, as a table and its primary key: 'table orders (5000)'\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 success; 1 the request was refused; 2 no connection or invalid arguments\n"},
    {"extension", command_extension, "add, list and remove extensions that are written in SQL",
     "usage: sherd extension add PATH...\n"
     "       sherd extension list\n"
     "       sherd extension remove NAME...\n"
     "\n"
     "The cluster stores an extension's files, and CREATE EXTENSION installs it in a database.\n"
     "Only a superuser can add or remove one.\n"
     "\n"
     "  add      store the control file PATH and its scripts, in place of any earlier ones; PATH\n"
     "           may also be a directory that has one control file\n"
     "  list     show the added extensions, and the databases that have installed them\n"
     "  remove   delete the files of an extension that no database has installed\n"
     "\n"
     "  -d DATABASE       database to connect to (default sherd)\n"
     "  -U USER           role to log in as (default $SHERD_USER or sherd), with $SHERD_PASSWORD\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "\n"
     "exit codes: 0 success; 1 the request was refused; 2 no connection or invalid arguments\n"},
    {"rehearse", command_rehearse, "try a migration in a branch, and report what it would do",
     "usage: sherd rehearse [options] FILE\n"
     "\n"
     "Makes a branch of the database, runs the file in it up to the first error, and drops the\n"
     "branch. It prints the time and the table locks of each statement. Then it plans the\n"
     "database's recent statements (pg_stat_statements) again, and names those that would fail or\n"
     "lose their index. Statements that act outside of the database, such as CREATE ROLE, are\n"
     "refused. The role needs CREATEDB, and must own the database.\n"
     "\n"
     "  -d DATABASE       database to migrate (default sherd)\n"
     "  -1                run the file as one transaction\n"
     "  --keep            keep the branch for 24 hours\n"
     "  -U USER           role to log in as (default $SHERD_USER or sherd), with $SHERD_PASSWORD\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 no harm was found; 1 the migration failed, or a recent statement would fail\n"
     "or lose its index; 2 no connection or invalid arguments\n"},
    {"clock", command_clock, "confirm the time after all clocks have jumped",
     "usage: sherd clock confirm [-h HOST] [-p PORT]\n"
     "\n"
     "When the clocks of a majority jump, or the cluster starts after a long stop, nothing "
     "expires\n"
     "for up to ten minutes, and backups do not age by the jump. This command says that the "
     "clocks\n"
     "are right. Rows, databases, slots and backups that have expired by them are then deleted, "
     "so\n"
     "check the clocks first. It refuses if the clock of the node that it asks differs from the "
     "others.\n"
     "\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 success; 1 nothing was done; 2 no connection or invalid arguments\n"},
    {"zones", command_zones, "load a newer version of the time zones",
     "usage: sherd zones load [DIRECTORY] [--force] [-h HOST] [-p PORT]\n"
     "\n"
     "Replaces the cluster's time zones by those of a zoneinfo directory on this machine, which\n"
     "must have the file tzdata.zi. The default is $TZDIR, or else /usr/share/zoneinfo. All nodes\n"
     "change at one moment, and indexes that use a changed zone are then rebuilt. The column\n"
     "tzdata of the view sherd_nodes shows the present version.\n"
     "\n"
     "  --force           load them also if their version is not newer than the cluster's\n"
     "  -h HOST, -p PORT  any node with the role router (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 the cluster has these zones; 1 they were refused; 2 no connection or invalid\n"
     "arguments\n"},
    {"rescue", command_rescue, "recover after a majority of the replicas is permanently lost",
     "usage: sherd rescue --lost N,M [--cluster NAME --accept-loss] [-h HOST] [-p PORT]\n"
     "       sherd rescue --acknowledge [-h HOST] [-p PORT]\n"
     "\n"
     "This is the last resort after a loss of quorum. Each shard that has lost its majority\n"
     "continues from its newest surviving replica. Commits that only the lost nodes had are lost,\n"
     "and so may be parts of transactions. If the metadata group has no majority, run\n"
     "sherdd --rescue-metadata first.\n"
     "\n"
     "  --lost N,M        nodes that will never come back; wipe their disks\n"
     "  --cluster NAME    name of the cluster, as a confirmation\n"
     "  --accept-loss     perform the rescue; without this option, the shards are only listed\n"
     "  --acknowledge     clear the notice of a rescue from the status and the alerts\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 success; 1 nothing was done; 2 no connection or invalid arguments\n"},
    {"branch", command_branch, "make, list, compare and drop writable copies of databases",
     "usage: sherd branch create NAME [--from PARENT] [--as-of TIME] [--schema-only]\n"
     "                                [--expires TIME]\n"
     "       sherd branch list [--json]\n"
     "       sherd branch diff NAME [--sql [--reverse]] [--data-only] [TABLE...]\n"
     "       sherd branch reset NAME [--as-of TIME] [--expires TIME]\n"
     "       sherd branch detach NAME\n"
     "       sherd branch drop NAME\n"
     "\n"
     "A branch is a database that begins as a copy of its parent, and shares the rows that\n"
     "neither of them has changed.\n"
     "\n"
     "  create   make a branch, and print its connection URL; it has the parent's CONNECT grants\n"
     "           and settings, and its scheduled jobs, row TTLs and subscriptions are off\n"
     "  list     show the tree of branches, and the space that each owns and pins\n"
     "  diff     show the changes of schema and rows since the branch was made, or only those\n"
     "           of the named tables' rows\n"
     "  reset    replace a branch with a new one of its parent; all its changes are lost\n"
     "  detach   copy the shared rows while the branch is in use, and make it an ordinary\n"
     "           database that does not expire\n"
     "  drop     end the sessions of a branch, and drop it; other databases are refused\n"
     "\n"
     "  -d DATABASE      database to connect to (default sherd); for reset and drop, not NAME\n"
     "  --from PARENT    the parent (default: the database of -d)\n"
     "  --as-of TIME     begin at a past moment, such as -10min; it needs a superuser\n"
     "  --schema-only    leave out the rows\n"
     "  --expires TIME   drop the branch after this time, such as 2h, or at this time\n"
     "  --json           print the list as JSON\n"
     "  --sql            print the diff as a script for the parent, or refuse if that is "
     "impossible\n"
     "  --reverse        print the script that undoes the changes\n"
     "  --data-only      leave the schema out of the diff\n"
     "  -h HOST, -p PORT, -U USER   any node (default 127.0.0.1, gRPC port 7433), and a user\n"
     "  --certs DIR      connect with TLS; see \"sherd help cert\"\n"
     "  --help           show this text\n"
     "\n"
     "exit codes: 0 success; 1 the command failed or was refused; 2 no connection or invalid\n"
     "arguments\n"},
    {"jobs", command_jobs, "list or cancel background jobs",
     "usage: sherd jobs [--json]\n"
     "       sherd jobs cancel [--kind KIND] ID\n"
     "\n"
     "Lists schema changes, backups, restores, reshardings, pg_cron jobs, row TTLs and other\n"
     "background jobs, with their progress, last error and next run.\n"
     "\n"
     "  cancel   cancel a job, or the current run of a scheduled one; it needs a superuser\n"
     "\n"
     "  --kind KIND                 the job's kind, if jobs of several kinds have this id\n"
     "  -h HOST, -p PORT, -U USER   any node (default 127.0.0.1, gRPC port 7433), and a user\n"
     "  --json                      print JSON\n"
     "  --help                      show this text\n"
     "\n"
     "exit codes: 0 success; 1 the query failed, or nothing was cancelled; 2 no connection or\n"
     "invalid arguments\n"},
    {"backup", command_backup, "take, list, verify and expire backups",
     "usage: sherd backup run ARCHIVE [--full]\n"
     "       sherd backup run [--database D] [--table T]... URL\n"
     "       sherd backup status [ARCHIVE]\n"
     "       sherd backup list [ARCHIVE | URL]\n"
     "       sherd backup verify [--quick] ARCHIVE | URL\n"
     "       sherd backup verify --restore ARCHIVE\n"
     "       sherd backup expire --keep TIME URL\n"
     "\n"
     "An ARCHIVE is a backup schedule with its backups; CREATE ARCHIVE makes one. A URL is\n"
     "file:///directory or s3://bucket/prefix?endpoint=https://host. With a URL, list, verify and\n"
     "expire need no cluster.\n"
     "\n"
     "  run      bring an archive up to date, or write one full backup to a URL (by default, of\n"
     "           the whole cluster)\n"
     "  status   show the recovery window, lag and errors of archives, and the progress of\n"
     "           backups and restores\n"
     "  list     list the backups\n"
     "  verify   read and verify every file; with --quick, only check that all files exist;\n"
     "           with --restore, run a trial restore of the newest backup\n"
     "  expire   delete the backups that the last TIME (such as 14d) does not need; the newest\n"
     "           backup is always kept\n"
     "\n"
     "  -h HOST, -p PORT, -U USER   any node (default 127.0.0.1, gRPC port 7433), and a superuser\n"
     "  --key-file FILE, --credentials-file FILE, --ca-file FILE\n"
     "                              without a cluster, these replace a server's keys backup.*\n"
     "  --json                      print the result as JSON\n"
     "\n"
     "exit codes: 0 success; 1 the command failed or was refused, or status has found a damaged\n"
     "archive; 2 no connection or invalid arguments\n"},
    {"restore", command_restore, "restore a cluster, a database, tables or roles from a backup",
     "usage: sherd restore [--database D] [--table T]... [--as NAME] [--at TIME] [--dry-run]\n"
     "                     [--pause-jobs | --start-jobs] ARCHIVE | URL\n"
     "       sherd restore --roles | --role R... [--at TIME] ARCHIVE | URL\n"
     "\n"
     "Without --database and --table, it restores the whole cluster into an empty one. Tables are\n"
     "restored into the database D. It never overwrites a table. If the command is interrupted,\n"
     "the restore continues in the cluster.\n"
     "\n"
     "  --as NAME     restore the database or table under this name\n"
     "  --at TIME     point in time, such as 2026-12-18 10:05:00+00, or a value of\n"
     "                sherd_snapshot() (default: the newest)\n"
     "  --pause-jobs  leave the restored pg_cron jobs and row TTLs paused (default)\n"
     "  --start-jobs  start them at once, as when the copy replaces a lost database\n"
     "  --roles       restore only the roles, with their passwords, memberships and settings\n"
     "  --role R      the same for this role\n"
     "  --dry-run     only check that the URL has all files for that time; needs no cluster\n"
     "\n"
     "  -h HOST, -p PORT, -U USER   any node (default 127.0.0.1, gRPC port 7433), and a superuser\n"
     "  --key-file FILE, --credentials-file FILE\n"
     "                              without a cluster, these replace a server's keys backup.*\n"
     "  --json                      print the result as JSON\n"
     "\n"
     "exit codes: 0 success; 1 the command failed or was refused; 2 no connection or invalid\n"
     "arguments\n"},
    {"standby", command_standby, "keep a second cluster as a standby, and fail over to it",
     "usage: sherd standby create CONNECTION [--delay TIME] [--hold TIME] [--ignore-regions]\n"
     "                                       [--after-restart wait|proceed] [--no-wait]\n"
     "       sherd standby status [--json]\n"
     "       sherd standby switchover [CONNECTION]\n"
     "       sherd standby promote [--at TIME] [--accept-loss]\n"
     "       sherd standby lost\n"
     "       sherd standby rejoin [CONNECTION] [--discard]\n"
     "       sherd standby set [CONNECTION] [--delay TIME] [--hold TIME] [--ignore-regions]\n"
     "                                      [--after-restart wait|proceed]\n"
     "       sherd standby resume\n"
     "       sherd standby compare\n"
     "       sherd standby drop\n"
     "\n"
     "A standby is a second cluster that follows a primary, and can take its place. CONNECTION is\n"
     "a superuser's connection string for the SQL ports of a site, or - to read it from standard\n"
     "input. docs/operating/standby.md is the manual.\n"
     "\n"
     "On the standby:\n"
     "  create      make this empty cluster a standby, and show the first copy's progress\n"
     "  switchover  swap the roles without a loss; CONNECTION leads from the primary to this site\n"
     "  promote     make this site the primary, and print up to when commits were kept\n"
     "  set         change the connection or an option\n"
     "  compare     read all of the primary again, as is needed after a rescue\n"
     "On an old primary:\n"
     "  lost        print the changes that the new primary lacks, as JSON lines\n"
     "  rejoin      undo them, and follow the new primary\n"
     "On the primary:\n"
     "  resume      end the wait after a restart, if the other site has not been promoted\n"
     "  drop        end the pair\n"
     "\n"
     "  --delay TIME      show changes only after this time, such as 1h (default 0)\n"
     "  --hold TIME       how long the primary keeps changes for an absent standby (default 48h)\n"
     "  --ignore-regions  apply placement rules without the regions that this site lacks\n"
     "  --after-restart wait|proceed\n"
     "                    if a node of the primary starts and hears nothing from the other site,\n"
     "                    the primary waits read-only, or accepts writes (default wait)\n"
     "  --no-wait         do not wait for the first copy\n"
     "  --at TIME         keep only the commits up to this time, which a delay has held back\n"
     "  --accept-loss     promote even if the primary cannot be reached\n"
     "  --discard         confirm that the lost changes may go\n"
     "  -d DATABASE       database to connect to (default sherd)\n"
     "  -U USER           superuser to log in as (default $SHERD_USER or sherd), with "
     "$SHERD_PASSWORD\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "If a command is interrupted, the cluster goes on with it. Repeat it to wait for the end.\n"
     "\n"
     "exit codes: 0 success; 1 the command failed or was refused; 2 no connection or invalid\n"
     "arguments\n"},
    {"login", command_login, "show which access rule applies to a login, and why it fails",
     "usage: sherd login test USER [--database NAME] [--from ADDRESS] [--no-password]\n"
     "                        [-h HOST] [-p PORT]\n"
     "\n"
     "Tries a login on one node, without opening a session or changing a role. It asks for the\n"
     "password or token of USER, or reads it from standard input. The command itself logs in as\n"
     "the superuser $SHERD_USER.\n"
     "\n"
     "  -d, --database NAME  the database of the login (default sherd)\n"
     "  --from ADDRESS       the client's IP address, or \"local\" for the Unix socket (default:\n"
     "                       the address of this command)\n"
     "  -w, --no-password    only find the rule\n"
     "  -h HOST, -p PORT     the node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR          connect with TLS; see \"sherd help cert\"\n"
     "  --help               show this text\n"
     "\n"
     "exit codes: 0 success; 1 the login would fail, or the request was refused; 2 no connection\n"
     "or invalid arguments\n"},
    {"upgrade", command_upgrade, "show the progress of a rolling upgrade, or finish it",
     "usage: sherd upgrade status [-h HOST] [-p PORT] [--json]\n"
     "       sherd upgrade finish [-h HOST] [-p PORT] [--without NODE]... [--force]\n"
     "\n"
     "Servers are upgraded one at a time. Until the upgrade is finished, each of them can be\n"
     "rolled back to the old release, and new storage and message formats are not used.\n"
     "\n"
     "  status    show the release of each node, what is left to do, and the stored\n"
     "            definitions and settings that this release refuses\n"
     "  finish    enable the new formats; after this, a rollback is impossible\n"
     "\n"
     "  --without NODE    leave out a node that is down and still has the old release; it will\n"
     "                    have to start with the new one\n"
     "  --force           finish although voters are down, lag or do not reach each other\n"
     "  --json            print the versions and the refused definitions as JSON\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 success; 1 the request was refused; 2 no connection or invalid arguments\n"},
    {"migrate", command_migrate, "move a running PostgreSQL database into a cluster, and back",
     "usage: sherd migrate check [--to URL] [--partial] [--pg-dump FILE] SOURCE\n"
     "       sherd migrate start [--to URL] [--partial] [--pg-dump FILE] [--recopy TABLE] SOURCE\n"
     "       sherd migrate status [--to URL] SOURCE\n"
     "       sherd migrate verify [--to URL] [--partial] [--pg-dump FILE] SOURCE\n"
     "       sherd migrate cutover [--to URL] [--one-way] [--partial] [--max-lag SECONDS]\n"
     "                             [--no-verify] [--pg-dump FILE] SOURCE\n"
     "       sherd migrate back [--to URL] [--partial] [--max-lag SECONDS] [--no-verify]\n"
     "                          [--pg-dump FILE] SOURCE\n"
     "       sherd migrate abort [--to URL] SOURCE\n"
     "       sherd migrate finish [--to URL] SOURCE\n"
     "       sherd migrate reopen [--force] SOURCE\n"
     "\n"
     "SOURCE is a PostgreSQL database, as postgresql://USER@HOST:PORT/DATABASE. Every stage can\n"
     "be interrupted and repeated.\n"
     "\n"
     "  check     list what sherd would refuse, do otherwise or not carry, and try the way back\n"
     "  start     copy the roles, settings, schema and rows, and then follow the source;\n"
     "            run it again to carry later changes of the source's schema\n"
     "  status    show the stage, the progress and the lag\n"
     "  verify    compare all rows while writers go on, and name the keys that differ\n"
     "  cutover   move the writes to the cluster, and let the source follow it\n"
     "  back      move the writes to the source again, with all commits made meanwhile\n"
     "  abort     end the migration while writes go to the source\n"
     "  finish    end the migration while writes go to the cluster; this closes the way back\n"
     "  reopen    let the source take writes again when the cluster is lost\n"
     "\n"
     "  --to URL               superuser and SQL ports of the cluster, and optionally a database\n"
     "                         (default postgresql://sherd@127.0.0.1:7432)\n"
     "  --partial              go on without what is refused or not carried\n"
     "  --pg-dump FILE         use this pg_dump instead of the one in PATH\n"
     "  --recopy SCHEMA.TABLE  with start: copy this table again\n"
     "  --source-address URL   with start or back: how the nodes reach the source, if otherwise\n"
     "  --cluster-address URL  with check or cutover: how the source reaches the nodes\n"
     "  --one-way              leave no way back\n"
     "  --no-verify            with cutover or back: do not compare all rows first\n"
     "  --max-lag SECONDS      stop writes only when the lag is at most this long (default 1)\n"
     "  --timeout SECONDS      give up and undo a switch after this long (default 30)\n"
     "  --force                with reopen: go on although the cluster is still connected\n"
     "  --without-source       with status, abort or finish: do not connect to the source\n"
     "  --certs DIR            connect to the cluster with TLS; see \"sherd help cert\"\n"
     "  --help                 show this text\n"
     "\n"
     "Passwords come from $PGPASSWORD for the source and $SHERD_PASSWORD for the cluster, from\n"
     "~/.pgpass, or from a prompt.\n"
     "\n"
     "exit codes: 0 success; 1 the stage failed, or found something that needs you; 2 no\n"
     "connection or invalid arguments\n"},
    {"audit", command_audit, "verify the integrity of audit logs",
     "usage: sherd audit verify [--strict | --partial] FILE...\n"
     "\n"
     "Verifies the hash chain of audit.log and its rotated files, which can be given in any order\n"
     "and from any nodes. It needs no server. For each file it prints the last hash.\n"
     "\n"
     "  --strict   fail if a log's end cannot be checked without audit.head (the default)\n"
     "  --partial  accept a copy without audit.head, whose last lines may have been cut off\n"
     "  --help     show this text\n"
     "\n"
     "exit codes: 0 the logs are intact; 1 a line or a file is missing or was changed, or the\n"
     "end of a log cannot be checked; 2 invalid arguments\n"},
    {"debug", command_debug, "collect diagnostics from all nodes for a bug report",
     "usage: sherd debug bundle [-h HOST] [-p PORT] [-o FILE]\n"
     "\n"
     "Writes one .tar.gz file with the cluster's status and jobs, and with the logs, settings,\n"
     "metrics, history and call stacks of every node that can be reached. It needs a superuser,\n"
     "and works without a majority.\n"
     "\n"
     "  -o FILE           file to create (default sherd-debug-DATE-TIME.tar.gz)\n"
     "  -h HOST, -p PORT  any node (default 127.0.0.1, gRPC port 7433)\n"
     "  --certs DIR       connect with TLS; see \"sherd help cert\"\n"
     "  --help            show this text\n"
     "\n"
     "exit codes: 0 the file is written, even if nodes are missing; 1 the command failed; 2 no\n"
     "connection or invalid arguments\n"},
    {"cert", command_cert, "create TLS certificates for a certificate authority, nodes and clients",
     "usage: sherd cert create-ca [options]\n"
     "       sherd cert create-node ID HOST... [options]\n"
     "       sherd cert create-client ROLE [options]\n"
     "\n"
     "  create-ca       create a certificate authority (CA); distribute ca.crt, and keep ca.key\n"
     "                  off the nodes\n"
     "  create-node     create node.ID.crt and .key, for the node's node.host and every other\n"
     "                  HOST by which clients reach it\n"
     "  create-client   create client.ROLE.crt and .key, with which anyone can log in as ROLE\n"
     "\n"
     "  --dir DIR       directory of the certificates (default $SHERD_CERTS, or else certs)\n"
     "  --ca-key FILE   use this key instead of DIR/ca.key\n"
     "  --days N        validity in days (default 825, and 3650 for a CA)\n"
     "  --replace       replace an existing certificate; ca.crt keeps the old CAs too\n"
     "  --help          show this text\n"
     "\n"
     "A node names its directory in tls.dir. The other commands connect with TLS when --certs DIR\n"
     "or $SHERD_CERTS names such a directory, and present the user's certificate if it is there.\n"
     "Administration commands log in as $SHERD_USER (default sherd), with that certificate or\n"
     "with $SHERD_PASSWORD.\n"
     "\n"
     "exit codes: 0 success; 1 the command failed; 2 invalid arguments\n"},
    {"version", command_version, "show the version of this program", "usage: sherd version\n"},
    {"help", command_help, "show this list, or the manual of a command",
     "usage: sherd help [COMMAND]\n"},
};

#define COMMAND_COUNT (sizeof(commands) / sizeof(commands[0]))

static void print_overview(FILE *out)
{
    (void)fprintf(out, "usage: sherd COMMAND [arguments]\n\n");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        (void)fprintf(out, "  %-9s %s\n", commands[i].name, commands[i].summary);
    }
    (void)fprintf(out, "\nRun \"sherd help COMMAND\" or \"sherd COMMAND --help\" for details.\n");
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
