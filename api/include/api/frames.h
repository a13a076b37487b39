/*
 * For a layer between the rpc node and its link. It may put *frames*, messages of its own, among the
 * calls and answers of a node stream (node.proto). The rpc node never sees them.
 */
#ifndef API_FRAMES_H
#define API_FRAMES_H

#include "base/buf.h"

/* Begins an envelope with one frame, whose `len` bytes the caller appends. It travels as calls do,
 * or with is_back as answers do. */
void rpc_frame_begin(struct buf *out, bool is_back, size_t len);
/* Returns what precedes the first frame of *rest, and removes both from it. *out_frame is empty if
 * there is none. Damaged bytes are returned, for the rpc node to refuse. */
struct slice rpc_envelope_split(struct slice *rest, struct slice *out_frame);
/* Whether an envelope goes back by the stream that the receiver has opened. */
bool rpc_envelope_is_answers(struct slice envelope);
/* Answers each call with UNAVAILABLE, in the name of that node. False: the envelope is damaged. */
bool rpc_envelope_refuse(struct slice calls, uint64_t node_id, struct buf *out);

#endif
