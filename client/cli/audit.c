/* sherd audit verify. */
#include "cli.h"

#include "base/audit.h"

int command_audit(int argc, char **argv)
{
    bool is_partial = argc > 2 && strcmp(argv[2], "--partial") == 0;
    int first = is_partial || (argc > 2 && strcmp(argv[2], "--strict") == 0) ? 3 : 2;
    if (argc <= first || strcmp(argv[1], "verify") != 0 || argv[first][0] == '-') {
        return usage_error("audit", "expected a subcommand: verify [--strict | --partial] FILE...");
    }
    struct buf text = {0};
    struct status *st = audit_verify(argv + first, (size_t)(argc - first), is_partial, &text);
    if (st != NULL) {
        return report(st, EXIT_FAILED);
    }
    printf("%.*s", (int)text.len, (const char *)text.data);
    buf_deinit(&text);
    return EXIT_OK;
}
