/* What this build is. The version stands in the top CMakeLists.txt, and nowhere else. */
#ifndef BASE_RELEASE_H
#define BASE_RELEASE_H

extern const char release_version[];        /* "1.2.3" */
extern const char release_commit[];         /* "unknown" outside of a git checkout */
extern const char release_server_version[]; /* "15.0 (sherd 1.2.3)", for PostgreSQL's clients */
extern const char release_server_version_17[]; /* the same with sherd.postgres_version = 17 */

#endif
