/*
 * Runs libxml2 within bounds.
 *
 * The library cannot yield, and neither a short document nor a short path limits its work. So all use
 * of it is a *job* with an allowance of memory and of steps. A job that exceeds either is dropped and
 * starts again with more, until the statement's memory or a fixed number of steps is reached. Only
 * the first run over a small input is on the loop; the others have a thread, and a cancel is seen
 * between two runs.
 *
 * Everything that the library allocates during a run is freed at its end, so a job frees nothing,
 * and the library never sees an allocation fail. It loads no external entity, DTD or other file.
 */
#ifndef SQL_XML_JOB_H
#define SQL_XML_JOB_H

#include "base/arena.h"
#include "base/buf.h"

#include <libxml/xpath.h>

struct xml_job {
    /* Uses nothing of the loop's. It may be left at any call of the library or of this header. */
    void (*run)(struct xml_job *job, xmlXPathContextPtr context);
    struct slice document;
    size_t path_bytes; /* of all paths that it compiles */
    struct buf result; /* empty at the start of each run; the caller frees it */
};

/* Parses the document, and calls run() with a context whose node is the document. */
struct status *xml_job_run(struct arena *a, struct xml_job *job) STATUS_MUST_CHECK;

/* The rest is for run(). */

/* Ends the job with an error, whose detail is the library's last message. The texts are static. */
_Noreturn void xml_job_fail(const char *sqlstate, const char *message);
xmlXPathCompExprPtr xml_job_compile(xmlXPathContextPtr context, const char *path);
xmlXPathObjectPtr xml_job_evaluate(xmlXPathContextPtr context, xmlXPathCompExprPtr path);

#endif
