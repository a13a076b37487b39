"""How a test fails, and how it waits. Only the standard library is needed."""
import time


class Failed(Exception):
    """What was seen is not what must be."""


def expect(condition, text):
    if not condition:
        raise Failed(text)


def await_that(condition, what, seconds=60, tolerate=(), interval=0.02):
    """Calls condition() until it returns something true, and returns that. An exception of a class in `tolerate` means "not yet".

    `what` describes the awaited state. It may be a function, which is called only on failure. The default deadline only guards against
    standing still: pass a shorter one only where the time is what is tested."""
    begin = time.monotonic()
    while True:
        last_error = ""
        try:
            if value := condition():
                return value
        except tolerate as e:
            last_error = f" ({type(e).__name__}: {e})"
        if time.monotonic() >= begin + seconds:
            raise Failed(f"not within {seconds} s: {what() if callable(what) else what}{last_error}")
        time.sleep(max(interval, min((time.monotonic() - begin) / 10, 0.2)))  # Many conditions start a process.
