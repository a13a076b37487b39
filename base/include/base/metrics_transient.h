/*
 * Gauges whose labels name something that can be dropped. Their series are reached only by name and
 * labels, never through metric_gauge(), so that any thread may remove them.
 */
#ifndef BASE_METRICS_TRANSIENT_H
#define BASE_METRICS_TRANSIENT_H

#include <stdint.h>

void metric_publish(const char *name, const char *labels, const char *help, int64_t v);
/* It does nothing if there is no such series. */
void metric_withdraw(const char *name, const char *labels);

#endif
