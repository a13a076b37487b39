#!/usr/bin/python3
"""usage: query.py HOST:PORT SQL [PARAMETER...]

Runs a statement in a transaction, and prints its rows as JSON. It reads SHERD_USER, SHERD_PASSWORD and SHERD_CERTS.
docs/using/grpc.md shows how to generate the modules that it imports.
"""
import base64
import json
import os
import sys
from collections.abc import Sequence
from pathlib import Path

import grpc
from error_details_pb2 import ErrorDetails
from sherd.v1 import common_pb2, sql_pb2, sql_pb2_grpc


def open_channel(address: str) -> grpc.Channel:
    options = [("grpc.max_receive_message_length", 80 << 20)]
    certs = os.environ.get("SHERD_CERTS")
    if not certs:
        return grpc.insecure_channel(address, options)
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(Path(certs, "ca.crt").read_bytes()), options)


def execute(stub: sql_pb2_grpc.SqlStub, session: bytes, sql: str, parameters: Sequence[str] = ()) -> None:
    """The statement has succeeded only when its stream has ended without an error."""
    request = sql_pb2.ExecuteRequest(session=session, sql=sql, params=[sql_pb2.Value(text=text) for text in parameters])
    for reply in stub.Execute(request):
        for notice in reply.notices:
            print("notice:", notice.message, file=sys.stderr)
        for row in reply.rows:
            print(json.dumps([None if value.null else value.text for value in row.values]))


def describe(failure: grpc.RpcError) -> str:
    """Without details, the error comes from gRPC itself, and the outcome of a COMMIT is unknown."""
    trailers = dict(failure.trailing_metadata() or ())
    for detail in ErrorDetails.FromString(trailers.get("grpc-status-details-bin", b"")).details:
        if detail.type_url.endswith("/sherd.v1.Error"):
            error = common_pb2.Error.FromString(detail.value)
            return f"{error.sqlstate}: {error.message}"
    return f"{failure.code().name}: {failure.details()}"


def main(address: str, sql: str, *parameters: str) -> None:
    user, password = os.environ.get("SHERD_USER", "sherd"), os.environ.get("SHERD_PASSWORD")
    login = [("authorization", "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode())] if password else []
    with open_channel(address) as channel:
        stub = sql_pb2_grpc.SqlStub(channel)
        session = stub.OpenSession(sql_pb2.OpenSessionRequest(user=user, database="sherd"), metadata=login, timeout=30).session
        # While this call is open, the server notices if the program dies, and releases its locks.
        hold = stub.HoldSession(sql_pb2.HoldSessionRequest(session=session))
        next(hold)
        try:
            execute(stub, session, "BEGIN")
            execute(stub, session, sql, parameters)
            execute(stub, session, "COMMIT")
        finally:
            try:
                stub.CloseSession(sql_pb2.CloseSessionRequest(session=session), timeout=30)  # It rolls back what is open.
            except grpc.RpcError as failure:
                print("could not close the session:", describe(failure), file=sys.stderr)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    try:
        main(*sys.argv[1:])
    except grpc.RpcError as failure:
        sys.exit(describe(failure))
