/* A resolver for LD_PRELOAD that asks no name server. Every name under .test is 127.0.0.1, after so
 * many seconds as the file $SLOW_NAMES/NAME says. A negative number makes the lookup fail then. */
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static long delay_s(const char *name)
{
    char text[512];
    (void)snprintf(text, sizeof(text), "%s/%s", getenv("SLOW_NAMES"), name);
    FILE *file = fopen(text, "re");
    if (file == NULL) {
        return 0;
    }
    long seconds = fgets(text, sizeof(text), file) != NULL ? strtol(text, NULL, 10) : 0;
    (void)fclose(file);
    return seconds;
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
                struct addrinfo **pai)
{
    if (name != NULL && strstr(name, ".test") != NULL) {
        long seconds = delay_s(name);
        (void)sleep((unsigned)labs(seconds));
        if (seconds < 0) {
            return EAI_AGAIN;
        }
        name = "127.0.0.1";
    }
    struct addrinfo numeric = req != NULL ? *req : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    __typeof__(getaddrinfo) *next = (__typeof__(getaddrinfo) *)dlsym(RTLD_NEXT, "getaddrinfo");
    return next(name, service, &numeric, pai);
}
