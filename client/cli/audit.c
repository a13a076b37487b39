/* sherd audit verify. */
#include "cli.h"

#include "base/audit.h"

int command_audit(int argc, char **argv)
{
    if (argc < 3 || strcmp(argv[1], "verify") != 0) {
        return usage_error("audit", "expected a subcommand: verify FILE...");
    }
    struct buf text = {0};
    struct status *st = audit_verify(argv + 2, (size_t)argc - 2, &text);
    if (st != NULL) {
        return report(st, EXIT_FAILED);
    }
    printf("%.*s", (int)text.len, (const char *)text.data);
    buf_deinit(&text);
    return EXIT_OK;
}
