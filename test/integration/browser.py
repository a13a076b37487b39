"""A headless Chromium for tests, driven over the DevTools protocol on a pair of pipes. It can reach 127.0.0.1 only.

Nothing here waits for time. wait() and click() return as soon as the page has changed so that their condition holds.
"""
import base64
import fcntl
import json
import os
import select
import shutil
import subprocess
import tempfile

from server import Failed

PATIENCE_S = 120  # only for a page that never gets there
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--disable-extensions", "--disable-dev-shm-usage", "--disable-crash-reporter", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--hide-scrollbars", "--remote-debugging-pipe"]
KEYS = {"Tab": 9, "Enter": 13, "Escape": 27, "ArrowRight": 39}

# find(selector, text...) is the first visible element that matches and contains all of the texts.
HELPERS = """
window.find = (selector, ...texts) => [...document.querySelectorAll(selector)].find(
    (e) => e.getClientRects().length > 0 && texts.every((text) => e.textContent.includes(text)));
window.until = (condition, ms) => new Promise((resolve, reject) => {
    const look = () => {
        const value = condition();
        if (value) {
            observer.disconnect();
            clearTimeout(timer);
            resolve(value instanceof Element ? value.textContent : value);
        }
    };
    const observer = new MutationObserver(look);
    const timer = setTimeout(() => {
        observer.disconnect();
        reject(`it never became true on this page:\\n${document.body.innerText.slice(0, 3000)}`);
    }, ms);
    observer.observe(document, {subtree: true, childList: true, attributes: true, characterData: true});
    look();
});
"""


def finding(*what):
    return f"find({', '.join(map(json.dumps, what))})"


class Browser:
    def __init__(self):
        self.profile = tempfile.mkdtemp(prefix="sherd-browser-")
        self.complaints = []  # uncaught exceptions, dialogs, and violations of the content security policy
        self.requests = []
        self.clicks = 0
        self.session, self.serial, self.unread, self.loaded = None, 0, b"", set()

    def __enter__(self):
        program = os.environ.get("SHERD_CHROMIUM") or shutil.which("chromium")
        if program is None:
            raise Failed("chromium is not installed: run scripts/install-packages.sh --tests")
        (its_input, self.output), (self.input, its_output) = os.pipe(), os.pipe()

        def connect_pipes():
            for to, fd in zip((3, 4), [fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, 10) for fd in (its_input, its_output)]):
                os.dup2(fd, to)

        as_root = ["--no-sandbox"] if os.geteuid() == 0 else []
        with open(os.path.join(self.profile, "output"), "w") as log:
            self.process = subprocess.Popen([program, *FLAGS, *as_root, f"--user-data-dir={self.profile}", "about:blank"], close_fds=False,
                                            preexec_fn=connect_pipes, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        os.close(its_input)
        os.close(its_output)
        target = self.send("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.send("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in "Page", "Runtime", "Log", "Network":
            self.send(f"{domain}.enable")
        self.send("Page.setLifecycleEventsEnabled", enabled=True)
        self.send("Page.addScriptToEvaluateOnNewDocument", source=HELPERS)
        self.send("Security.setIgnoreCertificateErrors", ignore=True)  # the test's own authority
        self.send("Emulation.setFocusEmulationEnabled", enabled=True)
        self.resize(1360, 900)
        return self

    def __exit__(self, kind, value, trace):
        os.close(self.output)  # Chromium ends when its pipe does.
        try:
            self.process.wait(PATIENCE_S)
        finally:
            self.process.kill()
            os.close(self.input)
            shutil.rmtree(self.profile, ignore_errors=True)

    def receive(self):
        while b"\0" not in self.unread:
            more = os.read(self.input, 1 << 20) if select.select([self.input], [], [], 2 * PATIENCE_S)[0] else b""
            if not more:
                with open(os.path.join(self.profile, "output"), errors="replace") as log:
                    raise Failed(f"the browser does not answer:\n{log.read()[-2000:]}")
            self.unread += more
        text, _, self.unread = self.unread.partition(b"\0")
        message = json.loads(text)
        method, params = message.get("method"), message.get("params")
        if method in ("Runtime.exceptionThrown", "Page.javascriptDialogOpening") or (
                method == "Log.entryAdded" and params["entry"]["source"] in ("security", "javascript")):
            self.complaints.append(params)
        elif method == "Network.requestWillBeSent":
            self.requests.append(params["request"]["url"])
        elif method == "Page.lifecycleEvent" and params["name"] == "load":
            self.loaded.add(params["loaderId"])
        return message

    def send(self, method, **params):
        self.serial += 1
        message = {"id": self.serial, "method": method, "params": params, **({"sessionId": self.session} if self.session else {})}
        with open(self.output, "wb", closefd=False) as pipe:
            pipe.write(json.dumps(message).encode() + b"\0")
        while (answer := self.receive()).get("id") != self.serial:
            pass
        if "error" in answer:
            raise Failed(f"{method}: {answer['error']}")
        return answer["result"]

    def open(self, url):
        """Loads a new document. The URL must differ from the current one in more than its fragment, or have none."""
        result = self.send("Page.navigate", url=url)
        if "errorText" in result:
            raise Failed(f"{url}: {result['errorText']}")
        while result["loaderId"] not in self.loaded:
            self.receive()

    def run(self, expression):
        result = self.send("Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in result:
            thrown = result["exceptionDetails"]["exception"]
            raise Failed(f"{expression}: {thrown.get('description', thrown.get('value'))}")
        return result["result"].get("value")

    def wait(self, condition):
        return self.run(f"until(() => {condition}, {1000 * PATIENCE_S})")

    def see(self, selector, *texts):
        """Waits for a visible element with these texts, and returns its whole text."""
        return self.wait(finding(selector, *texts))

    def click(self, selector, *texts):
        """Finding and clicking are one step, so a refresh of the page cannot come between them."""
        self.wait(f"{{ const e = {finding(selector, *texts)}; e?.focus(); e?.click(); return e !== undefined; }}")
        self.clicks += 1

    def type(self, selector, text):
        self.wait(f"{{ const e = {finding(selector)}; e?.focus(); e?.select(); return e !== undefined; }}")
        self.send("Input.insertText", text=text)

    def press(self, key, control=False):
        event = {"key": key, "windowsVirtualKeyCode": KEYS.get(key) or ord(key), "modifiers": 2 * control}
        self.send("Input.dispatchKeyEvent", type="keyDown", text="\r" if key == "Enter" else key if len(key) == 1 else "", **event)
        self.send("Input.dispatchKeyEvent", type="keyUp", **event)

    def resize(self, width, height):
        self.send("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def screenshot(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.send("Page.captureScreenshot")["data"]))
