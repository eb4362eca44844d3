"""Types the `console` examples of a page into one bash, as a reader does."""
import contextlib
import os
import re
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from support.asking import await_that
from support.checkout import ROOT
from support.ports import free_ports, release_ports

PAGE_PORTS = [*range(7400, 7404), *range(7500, 7504)]
SHOW_EXIT_CODE = 'echo $?'
TIMEOUT_SECONDS = 90
# Bash reports a job's exit after whichever command runs next, even in the middle of a line.
JOB_NOTICE = re.compile(r'bash: line \d+: +\d+ (Killed|Terminated) .*\n')
# This matches revisions, fencing tokens and session IDs. Numbers below 5 are versions, counts and member IDs.
VARYING_NUMBER = r'(?:(?<![\w.:])|(?<=\bs))(?:[5-9]|\d\d+)(?![\w.])'
CLIENT_NAME = r'web-\d:\d+'


@dataclass
class Example:
    command: str
    shown: str = ''  # This is empty if the page does not show the output.

    def is_incomplete(self) -> bool:
        return not self.command.endswith('\nEND') if "<<'END'" in self.command else self.command[-1] == '\\'


def examples(page: str) -> list[Example]:
    found: list[Example] = []
    text = (ROOT / page).read_text(encoding='utf-8')
    for line in ''.join(re.findall(r'^```console\n(.*?)^```$', text, re.MULTILINE | re.DOTALL)).splitlines():
        if found and found[-1].is_incomplete():
            found[-1].command += f'\n{line}'
        elif line.startswith('$ '):
            found.append(Example(line.removeprefix('$ ')))
        else:
            found[-1].shown += f'{line}\n'
    return found


def without_padding(text: str) -> str:
    return '\n'.join(' '.join(line.split()) for line in text.strip().splitlines())


class Terminal:
    """Only the ports differ from the page. Each command has its own output file, even in the background."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self.folder = folder
        self.work = folder / 'work'
        self.work.mkdir()
        # curl shows no progress either when it prints to a terminal.
        (folder / '.curlrc').write_text('no-progress-meter\n')
        self.ports = dict(zip(PAGE_PORTS, free_ports(len(PAGE_PORTS)), strict=True))
        # This maps each number on the page to the number that was printed instead.
        self.numbers: dict[str, str] = {}
        self.outputs: list[Path] = []
        environment = {name: value for name, value in os.environ.items()
                       if not re.match(r'GAVELD?_|XDG_|BASH_ENV|RUNTIME_DIRECTORY|(?i:\w+_proxy)', name)}
        environment |= {'PATH': f'{programs}:{os.environ["PATH"]}', 'HOME': str(folder)}
        self.bash = subprocess.Popen(['bash'], cwd=self.work, env=environment, stdin=subprocess.PIPE,
                                     text=True, start_new_session=True)

    def close(self) -> None:
        """Kills the shell's session, because `gavel lock` runs its command in another process group."""
        for process in Path('/proc').glob('[0-9]*'):
            with contextlib.suppress(ProcessLookupError):
                if os.getsid(int(process.name)) == self.bash.pid:
                    os.kill(int(process.name), signal.SIGKILL)
        self.bash.communicate()
        release_ports(list(self.ports.values()))
        for log in sorted(self.work.glob('*.log')):  # pytest shows this only after a failure.
            print(f'---- {log.name}\n{log.read_text(errors="replace")[-3000:]}')

    def with_ports(self, text: str) -> str:
        ports = r'(?:(?<=127\.0\.0\.1:)|(?<=127\.0\.0\.1:740\d:))\d+'
        return re.sub(ports, lambda port: str(self.ports.get(int(port[0]), port[0])), text)

    def printed(self, index: int = -1) -> str:
        return JOB_NOTICE.sub('', self.outputs[index].read_text(encoding='utf-8'))

    def transcript(self) -> str:
        return ''.join(self.printed(index) for index in range(len(self.outputs)))

    def enter(self, command: str) -> int:
        """Returns the exit code, which also remains in `$?`."""
        output = self.folder / f'{len(self.outputs)}.out'
        code = output.with_suffix('.code')
        self.outputs.append(output)
        print(f'$ {command}')
        assert self.bash.stdin
        self.bash.stdin.write(f"{{ {self.with_ports(command)}\n}} </dev/null >'{output}' 2>&1\n"
                              f"(code=$?; echo $code >'{code}'; exit $code)\n")
        self.bash.stdin.flush()
        await_that(f'`{command}` exits', lambda: code.exists() and code.read_text(), TIMEOUT_SECONDS)
        print(self.printed(), end='')
        return int(code.read_text())

    def run(self, command: str) -> str:
        assert self.enter(command) == 0, f'`{command}` failed: {self.printed()}'
        return self.printed()

    def shows(self, shown: str) -> bool:
        """`…` matches anything. A number may differ from the page, but in the same way everywhere."""
        text = without_padding(self.with_ports(shown))
        parts = re.split(rf'(\s?…\s?|{CLIENT_NAME}|{VARYING_NUMBER})', text)
        pattern, numbers = '', []
        for index, part in enumerate(parts):
            if index % 2 == 0:
                pattern += re.escape(part)
            elif part.isdigit():
                pattern += rf'({self.numbers.get(part, "[0-9]+")})(?!\d)'
                numbers.append(part)
            else:
                pattern += '.*' if '…' in part else r'[\w.-]+:\d+'
        match = re.fullmatch(pattern, without_padding(self.printed()), re.DOTALL)
        if match:
            self.numbers |= zip(numbers, match.groups(), strict=True)
        return bool(match)

    def follow(self, steps: list[Example]) -> None:
        """Each command must succeed, unless the page shows its exit code."""
        for step, following in zip(steps, [*steps[1:], None], strict=True):
            if following and following.command == SHOW_EXIT_CODE:
                self.enter(step.command)
            else:
                self.run(step.command)
            if step.shown:
                self.expect(step)

    def expect(self, step: Example) -> None:
        if step.command == SHOW_EXIT_CODE:
            assert self.printed() == step.shown
            return
        if step.command.endswith('&'):
            with contextlib.suppress(AssertionError):  # The assertion below reports the output.
                await_that('the job prints its output', lambda: self.shows(step.shown))
        assert self.shows(step.shown), f'`{step.command}` printed\n{self.printed()}\nand not\n{step.shown}'
