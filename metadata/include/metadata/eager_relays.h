/* For tests of real nodes, which are too few to need the relays of timestamps/timestamp_relay.h. */
#ifndef METADATA_EAGER_RELAYS_H
#define METADATA_EAGER_RELAYS_H

/* Makes this process use a relay in a cluster of any size. Call it before the first client exists. */
void timestamp_relay_make_eager(void);

#endif
