#!/usr/bin/python3
"""Uses what `cmake --install`, the tarball, the npm package and the wheel give. test_shipped_files.py is the part that CI runs."""
import os
import pathlib
import pty
import re
import subprocess
import sys
import tempfile

import conda
from cluster import Cluster, query
from server import await_that, expect, run_cases
from test_shipped_files import PROGRAM, ROOT, sh

IS_DEBIAN_12 = os.confstr("CS_GNU_LIBC_VERSION") == "glibc 2.36"
HYPOT_DIGEST = """import ctypes as c; f = c.CDLL(None).hypot; f.restype, f.argtypes = c.c_double, [c.c_double] * 2
print(hash(tuple(f(i * 7.37, 2e6 / i) for i in range(1, 9999))))"""
WITH_FIXTURE = """
import concurrent.futures, os, pathlib, psycopg2, pytest, signal, socket, sherd_temporary

pytest_plugins = ["sherd_temporary.fixtures"]

def ask(sherd, sql):
    with psycopg2.connect(sherd.url) as db, db.cursor() as cursor:
        cursor.execute(sql)
        return cursor.fetchone()[0]

@pytest.mark.parametrize("sherd_settings", [{"sql": {"connections_max": 9}, "audit.enabled": False, "storage.key_file": None,
                                            "backup.directories": [pathlib.Path("/\\U0001f600")]}])
def test_settings(sherd):
    assert ask(sherd, "CREATE TABLE t (); SHOW max_connections") == "9"
    assert sherd.url == f"postgresql://{sherd.user}@{sherd.host}:{sherd.port}/{sherd.database}"
    assert os.getsid(sherd._process.pid) != os.getsid(0), "Ctrl-C would reach it"

def test_faked_time(monkeypatch):
    monkeypatch.setenv("LD_PRELOAD", "/none/libfaketime.so.1:libz.so.1")
    with sherd_temporary.start() as sherd:
        assert "LD_PRELOAD=libz.so.1" in pathlib.Path(f"/proc/{sherd._process.pid}/environ").read_text().split(chr(0))

def test_password_and_ipv6(monkeypatch):
    monkeypatch.setenv("SHERDD_SQL_PASSWORD", "p@ss/ %41")
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        host = "::1"
    except OSError:
        host = "127.0.0.1"
    with sherd_temporary.start({"node.host": host, "node.listen": host}) as sherd:
        assert ask(sherd, "SELECT 1") == 1 and sherd.host == host

@pytest.mark.parametrize("sent, told", [(signal.SIGKILL, "ended with -9"), (signal.SIGSTOP, "did not stop")])
def test_bad_end(monkeypatch, tmp_path, sent, told):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr(sherd_temporary, "STOP_TIMEOUT_S", 0)
    with pytest.raises(RuntimeError, match=told), sherd_temporary.start() as other:
        other._process.send_signal(sent)
        os.waitid(os.P_PID, other._process.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)

def test_crash_without_sigchld(monkeypatch, tmp_path, request):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    request.addfinalizer(lambda: signal.signal(signal.SIGCHLD, signal.SIG_DFL))
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with pytest.raises(RuntimeError, match="unknown status"), sherd_temporary.start() as other:
        other._process.kill()
        other._process.wait()

def test_threads_stop_it_together(sherd):
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(sherd_temporary.Database.stop, [sherd] * 4))

def test_interrupted_start(monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt
    monkeypatch.setattr(sherd_temporary, "Database", interrupt)
    with pytest.raises(KeyboardInterrupt):
        sherd_temporary.start()
    assert not list(pathlib.Path().glob("sherd-temporary-*"))

def test_new_and_complete(sherd):
    assert len([name for name in os.listdir() if name.startswith("sherd-temporary-")]) == 1
    ask(sherd, "CREATE TABLE t (); CREATE EXTENSION postgis; SELECT ST_Transform(ST_Buffer(ST_Point(9, 50, 4326), 1), 31467)")
    sherd.stop()  # The fixture then has nothing to report.

def test_without_the_fixture():
    with pytest.raises(RuntimeError, match="unknown key"):
        sherd_temporary.start({"no.key": 1})
    sherd_temporary.start()  # This one is not stopped.
"""


def completed_by_zsh(to, typed):
    """The command line after a Tab, in an interactive zsh on a terminal."""
    pathlib.Path(to, ".zshrc").write_text(f"""fpath=({to}/share/zsh/vendor-completions $fpath); autoload compinit; compinit -u -D
        keep() {{ print -r -- $BUFFER >{to}/line; exit }}; zle -N keep; bindkey '^T' keep; PS1='prompt>'""")
    terminal, shell_side = pty.openpty()
    with subprocess.Popen(["zsh", "-d", "-i"], stdin=shell_side, stdout=shell_side, stderr=shell_side, start_new_session=True,
                          env={**os.environ, "ZDOTDIR": to, "TERM": "vt100"}) as shell:
        os.close(shell_side)
        seen = b""
        while b"prompt>" not in seen:
            seen += os.read(terminal, 4096)
        os.write(terminal, typed.encode() + b"\t\x14")
        shell.wait(60)
    os.close(terminal)
    return pathlib.Path(to, "line").read_text().strip()


def uses_own_spatial_libraries(c, folder):
    def loaded():
        workers = [pid for path in pathlib.Path(f"/proc/{c.pid(1)}/task").glob("*/children") for pid in path.read_text().split()]
        maps = "".join(pathlib.Path(f"/proc/{pid}/maps").read_text() for pid in [c.pid(1), *workers])
        return set(re.findall(r"(?m)/.*/lib(?:geos|proj|tiff|curl-gnutls).*$", maps))

    conn = c.connect()
    query(conn, "CREATE EXTENSION postgis")
    expect(not loaded(), f"a server without maps has loaded {loaded()}")
    # EPSG:31467 is reached through the grid BETA2007.gsb.
    row = query(conn, "SELECT ST_AsText(ST_Transform(ST_Centroid('SRID=4326;LINESTRING(8 50,10 50)'::geometry), 31467), 2)")
    expect(row == [("POINT(3500074.92 5540407.24)",)], row)
    expect(len(loaded()) == 5 and all(f"{folder}/lib/sherd/spatial/" in path for path in loaded()), f"it has loaded {loaded()}")


def installed(to):
    sh(to, 'cmake --install "$BUILD" --prefix "$PWD"')
    version = sh(to, "pkg-config --modversion sherd").replace("~", "-")
    pathlib.Path(to, "p.c").write_text(PROGRAM)
    expect(sh(to, "cc p.c $(pkg-config --cflags --libs sherd); ./a.out") == version, "the shared library")
    expect(sh(to, "rm lib/*.so*; cc p.c $(pkg-config --static --cflags --libs sherd); ./a.out") == version, "the static one")
    for program in ("sherd", "sherdd"):
        expect(sh(to, f"bin/{program} --version").startswith(f"{program} {version} ("), f"the version of {program}")
        sh(to, f"grep -q 'usage: {program}' share/man/man1/{program}.1")
    with Cluster(1, f"{to}/bin") as c:
        conn = c.connect()
        told = {conn.get_parameter_status("server_version"), query(conn, "SHOW server_version")[0][0]}
        expect(told == {f"15.0 (sherd {version})"}, f"clients are told {told}")
        uses_own_spatial_libraries(c, to)
    sh(to, f"grep -q '^## {version}' share/doc/sherd/CHANGELOG.md")
    sh(to, "protoc -I $(pkg-config --variable protodir sherd) -o /dev/null sherd/v1/sql.proto")
    sh(to, "bin/sherdd --check-config share/sherd/first.yaml")
    words = sh(to, ". share/bash-completion/completions/sherd; COMP_WORDS=(sherd node re) COMP_CWORD=2; _sherd; echo ${COMPREPLY[*]}")
    expect(words == "remove replace", f"completed: {words}")
    words = sh(to, ". share/bash-completion/completions/sherdd; COMP_WORDS=(sherdd --d) COMP_CWORD=1; _sherdd; echo ${COMPREPLY[*]}")
    expect(words == "--data --dev", f"completed: {words}")
    for typed, offered in (("sherd bac", "sherd backup"), ("sherd node dr", "sherd node drain"), ("sherd sql --cs", "sherd sql --csv"),
                           ("sherd shard balance of", "sherd shard balance off"), ("sherdd --temp", "sherdd --temporary")):
        expect(completed_by_zsh(to, typed) == offered, f"zsh completes {typed} to {completed_by_zsh(to, typed)}")


def tarball(to):
    """It is moved to a folder with an odd name, and its programs load nothing of the system but the C library."""
    sh(to, f'/usr/bin/python3 -B {ROOT}/scripts/bundle.py --trees "$BUILD" . && mv sherd-*-linux-* "my sherd"')
    pathlib.Path(to, "p.c").write_text(PROGRAM)
    sh(to, 'cc p.c -I"my sherd/include" -L"my sherd/lib" -lsherd -Wl,-rpath,"$PWD/my sherd/lib"; ./a.out')
    own = re.findall(r"(\S+) => .*my sherd", sh(to, "ldd a.out"))
    expect(not re.search(r"lib(ssl|crypto|stdc|gcc_s|z\.|cares)", str(own)), f"libsherd forces its copies on the program: {own}")
    loaded = sh(to, 'LD_LIBRARY_PATH=/usr/lib/$(cc -print-multiarch) ldd "my sherd"/bin/* "my sherd"/lib/sherd/{ossl-modules,spatial}/*')
    foreign = {name for name, path in re.findall(r"(\S+) => (.*)", loaded) if "my sherd" not in path}
    expect(foreign <= {"libc.so.6", "libm.so.6", "libresolv.so.2"}, f"from the system: {foreign}")
    sh(to, 'cd "my sherd"/share; grep -q "^  libssl3" sherd/licenses/bundled.txt; test -f doc/sherd/docs/README.md')
    with Cluster(1, f"{to}/my sherd/bin") as c:
        conn = c.connect()
        query(conn, "CREATE EXTENSION pgcrypto")
        expect(query(conn, "SELECT decrypt(encrypt('a', 'key', 'bf'), 'key', 'bf') = 'a'") == [(True,)], "Blowfish")
        maps = pathlib.Path(f"/proc/{c.pid(1)}/maps").read_text()
        expect("my sherd/lib/sherd/ossl-modules/legacy.so" in maps, "the provider of old ciphers is not its own")
        uses_own_spatial_libraries(c, "my sherd")
    script = """require('./npm').start({ settings: { 'sql.connections_max': 9, 'storage.key_file': undefined } }).then(async (db) => {
        console.log(require('child_process').execFileSync('psql', ['-XAtc', 'SHOW max_connections', db.url]).toString().trim());
        process.on('SIGINT', () => {});
        process.kill(0, 'SIGINT'); // Ctrl-C
        require('child_process').execFileSync('psql', ['-Xwc', '', db.url]);
        await db.stop();
        await require('./npm').start({ settings: { 'no.key': 1 } }).catch((e) => console.log(e.message.includes('unknown key')));
        await require('./npm').start(); // This one is not stopped, and must not keep the process alive.
    })"""
    pathlib.Path(to, "use.js").write_text(script)
    said = sh(to, 'TMPDIR="$PWD" SHERDD_SQL_PASSWORD="p@ss/ %41" timeout 300 setsid --wait node use.js')
    expect(said == "9\ntrue", f"the npm package: {said}")
    await_that(lambda: not list(pathlib.Path(to).glob("sherd-temporary-*")), "the last server ends with its parent", 120)


def wheel(to):
    """tarball() has made it."""
    sh(to, "/usr/bin/python3 -m pip install --quiet --isolated --no-index --disable-pip-version-check --target site ../*/sherd_temporary-*.whl")
    sh(to, 'grep -q "^  libssl3" site/sherd_temporary/server/share/sherd/licenses/bundled.txt')
    pathlib.Path(to, "test_it.py").write_text(WITH_FIXTURE)
    sh(to, 'TMPDIR="$PWD" PYTHONPATH=site timeout 300 /usr/bin/python3 -m pytest -q -W error::pytest.PytestWarning test_it.py')
    await_that(lambda: not list(pathlib.Path(to).glob("sherd-temporary-*")), "the last server ends with its parent", 120)


def old_glibc(to):
    """Packaging refuses a function that glibc 2.34 lacks, and the tree that tarball() has made runs with that version."""
    if not IS_DEBIAN_12:
        return "skipped: packages that are built here need this system's C library"
    sh(to, "echo 'void epoll_pwait2(void); void f(void) { epoll_pwait2(); }' | cc -shared -fPIC -xc - -o libnew.so")
    adapt = "import glibc, pathlib, sys; glibc.adapt(*map(pathlib.Path, sys.argv[1:]))"
    said = sh(to, f'! PYTHONPATH={ROOT}/scripts /usr/bin/python3 -Bc "{adapt}" . "$BUILD/lib/libsherd-glibc.so" 2>&1')
    expect("libnew.so needs epoll_pwait2@GLIBC_2.35" in said, said)
    # The fallback's hypot() must give this system's results, even where it does not find this system's function.
    sh(to, "echo 'void *dlvsym(void) { return 0; }' | cc -shared -fPIC -xc - -o blind.so")
    digest = f'/usr/bin/python3 -c "{HYPOT_DIGEST}"'
    expect(sh(to, digest) == sh(to, f'LD_PRELOAD="$BUILD/lib/libsherd-glibc.so:./blind.so" {digest}'), "hypot() gives other bits")
    if subprocess.run(["unshare", "--mount", "--net", "--pid", "true"], capture_output=True).returncode != 0:
        return "skipped: namespaces need root"
    if not conda.is_installed("glibc") and os.environ.get("CI") != "true":
        return "skipped: scripts/install-packages.sh --tests installs the old C library"
    sh(to, f'{ROOT}/test/hosts/old_glibc.py ../*/"my sherd"')
    return None


def versions(to):
    version = sh(to, '"$BUILD/bin/sherdd" --version').split()[1]
    sh(to, f"grep -qx 'appVersion: {version}' {ROOT}/config/package/helm/sherd/Chart.yaml")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as top:
        cases = (installed, tarball, wheel, versions, old_glibc)
        sys.exit(run_cases([(fn.__name__, lambda fn=fn: fn(tempfile.mkdtemp(dir=top))) for fn in cases]))
