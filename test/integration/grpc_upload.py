"""A gRPC client that stops in the middle of a message, which no library does."""
import contextlib
import socket
import struct

DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
ACK, END_HEADERS, INITIAL_WINDOW_SIZE = 1, 4, 4


def frame(kind, flags, stream, body):
    return len(body).to_bytes(3) + struct.pack("!BBI", kind, flags, stream) + body


def upload_all_but_the_end(port, method, size):
    """Returns the socket, once the rest is sent or the server has ended the call."""
    s = socket.create_connection(("127.0.0.1", port), 120)
    fields = {":method": "POST", ":scheme": "http", ":path": method, ":authority": "test", "content-type": "application/grpc",
              "te": "trailers"}
    headers = b"".join(bytes([0, len(name), *name.encode(), len(value), *value.encode()]) for name, value in fields.items())
    s.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"") + frame(HEADERS, END_HEADERS, 1, headers) +
              frame(DATA, 0, 1, struct.pack("!BI", 0, size)))
    initial, windows, left = 65535, [65530, 65530], size - 1000  # The windows are those of the connection and of the stream.
    with contextlib.suppress(ConnectionError), s.makefile("rb") as answers:
        while left > 0:
            if (n := min(left, 16384, *windows)) > 0:
                s.sendall(frame(DATA, 0, 1, bytes(n)))
                left, windows = left - n, [w - n for w in windows]
                continue
            head = answers.read(9)
            if len(head) < 9 or head[3] in (RST_STREAM, GOAWAY):
                break
            body = answers.read(int.from_bytes(head[:3]))
            if head[3] == WINDOW_UPDATE:
                windows[head[8]] += int.from_bytes(body)
            elif head[3] == SETTINGS and head[4] != ACK:
                newer = dict(struct.iter_unpack("!HI", body)).get(INITIAL_WINDOW_SIZE, initial)
                windows[1], initial = windows[1] + newer - initial, newer
                s.sendall(frame(SETTINGS, ACK, 0, b""))
    return s
