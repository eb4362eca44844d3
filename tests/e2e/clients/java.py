"""Builds the Java library, its driver and its examples, and runs them with a JVM that starts quickly."""
import fcntl
import functools
import hashlib
import http.server
import json
import os
import shutil
import subprocess
import threading
from pathlib import Path

from support.checkout import ROOT

LIBRARY, DRIVER = ROOT / 'clients/java', Path(__file__).with_name('drivers') / 'java'
BUILT = ROOT / 'build/java/driver'
JACKSON = [f'/usr/share/java/jackson-{part}.jar' for part in ('databind', 'core', 'annotations')]
CLASS_PATH = ':'.join([str(BUILT / 'gavel-client.jar'), str(BUILT / 'programs.jar'), *JACKSON])
# Hundreds of short JVMs share the machine with the members. Each warning is one line, as in other languages.
JAVA = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:-UsePerfData', '-Xmx1g',
        '-Xlog:disable', '-Dfile.encoding=UTF-8', '-Djava.util.logging.SimpleFormatter.format=%5$s%6$s%n',
        '-cp', CLASS_PATH]


def maven(*arguments: str, **environment: str) -> None:
    """Runs Maven with an output folder that only the tests use. The caller must have called build()."""
    subprocess.run([LIBRARY / 'mvn-debian', f'-Dgavel.target={BUILT}/target', *arguments], check=True,
                   env={**os.environ, 'MAVEN_OPTS': '-XX:TieredStopAtLevel=1', **environment})


def command_of(main_class: str) -> list[str]:
    build()
    return [*JAVA, f'-XX:SharedArchiveFile={BUILT}/classes.jsa', main_class]


@functools.cache
def build() -> None:
    """Builds unless the sources are unchanged. Other threads and processes wait meanwhile."""
    programs = sorted([*DRIVER.glob('*.java'), *LIBRARY.glob('examples/*.java')])
    sources = [Path(__file__), LIBRARY / 'pom.xml', *sorted(LIBRARY.glob('src/main/**/*.java')), *programs]
    digest = hashlib.sha256(b''.join(each.read_bytes() for each in sources)).hexdigest()
    BUILT.parent.mkdir(parents=True, exist_ok=True)
    with open(BUILT.with_suffix('.lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (BUILT / digest).exists():
            return
        shutil.rmtree(BUILT, ignore_errors=True)
        maven('package', '-Dmaven.test.skip')
        [jar] = BUILT.glob('target/*.jar')
        shutil.copy(jar, BUILT / 'gavel-client.jar')
        subprocess.run(['javac', '-J-XX:TieredStopAtLevel=1', '-encoding', 'UTF-8', '-Xlint:all,-try,-path',
                        '-Werror', '-cp', CLASS_PATH, '-d', BUILT / 'programs', *programs], check=True)
        subprocess.run(['jar', 'cf', BUILT / 'programs.jar', '-C', BUILT / 'programs', '.'], check=True)
        archive_classes()
        (BUILT / digest).touch()


class AgreeableMember(http.server.BaseHTTPRequestHandler):
    """Gives a response that suits each request of archive_classes()."""

    def respond(self) -> None:
        self.rfile.read(int(self.headers.get('Content-Length', 0)))
        body = b'{"id":"s1","session":"s1","token":1,"revision":1,"value":"","position":"1.a","more":true}'
        self.send_response_only(200)
        self.send_header('Gavel-Revision', '1')
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = respond


def archive_classes() -> None:
    """Records the classes that the usual orders load, so that each start maps them from one file."""
    orders = [{'do': 'put', 'key': 'a'}, {'do': 'get', 'key': 'a'}, {'do': 'session', 'ttl': 1},
              {'do': 'hold', 'names': ['a']}, {'do': 'leave'}, {'do': 'cache'}, {'do': 'cancel'}]
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), AgreeableMember) as member:
        member.handle_error = lambda *_: None  # type: ignore[method-assign]
        threading.Thread(target=member.serve_forever, daemon=True).start()
        variables = {'PATH': os.environ['PATH'], 'GAVEL_ENDPOINTS': f'127.0.0.1:{member.server_port}'}
        with subprocess.Popen(
                [*JAVA, f'-XX:ArchiveClassesAtExit={BUILT}/classes.jsa', 'Driver'], text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                env=variables) as driver:
            assert driver.stdin and driver.stdout
            for order in orders:
                print(json.dumps({'id': 'a', **order}), file=driver.stdin, flush=True)
                assert driver.stdout.readline()
            driver.communicate()
        member.shutdown()
