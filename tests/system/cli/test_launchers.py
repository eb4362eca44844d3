"""Tests `gavel lock` under sudo, cron, an SSH server and systemd. The module runs in its own namespaces."""
import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from support.asking import await_that
from support.namespaces import MACHINE
from support.ports import free_ports
from support.run import Run
from support.user_environment import Terminal, UserEnvironment, is_alive

pytestmark = pytest.mark.namespace(MACHINE)

AS_ANN = ['setpriv', '--reuid=60123', '--regid=60123', '--clear-groups']
WORK = 'echo $$ >command; exec sleep 60'


class Machine(UserEnvironment):
    """A machine with a private /etc and /run, and a user `ann` whose home is the test's directory."""

    def __init__(self, run: Run) -> None:
        assert os.getpid() == 1, 'it runs in its namespaces'
        subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
        super().__init__(run)
        self.mount('/run', '-t', 'tmpfs')
        for name in 'upper', 'work':
            Path('/run', name).mkdir()
        self.mount('/etc', '-t', 'overlay', '-o', 'lowerdir=/etc,upperdir=/run/upper,workdir=/run/work')
        Path('/etc/passwd').write_text(f'root:x:0:0::/:/bin/sh\nann:x:60123:60123::{self.folder}:/bin/sh\n')
        Path('/etc/shadow').write_text('root:*:::::::\nann:*:::::::\n')
        Path('/etc/sudoers').write_text('Defaults !fqdn, use_pty\nann ALL=(ALL) NOPASSWD: ALL\n')
        os.chown(self.folder, 60123, 60123)
        # The user may be unable to enter the build directory.
        self.lock = [shutil.copy(run.programs / 'gavel', self.folder), f'--endpoint=127.0.0.1:{self.port}',
                     'lock', 'a']

    def mount(self, where: str, *options: str) -> None:
        subprocess.run(['mount', *options, 'none', where], check=True)
        self.callback(lambda: subprocess.run(['umount', '--lazy', where], check=True))

    def await_release_and_exit(self, command: int) -> None:
        await_that('the lock is free', lambda: not self.is_held('a'), 9)
        assert not is_alive(command)


def test_under_sudo_the_command_may_ask_and_control_c_frees_the_lock(run: Run) -> None:
    with Machine(run) as machine:
        terminal = Terminal(machine, *AS_ANN, 'sudo', *machine.lock, '--', 'sh', '-c',
                            f'echo asks; read word; echo "got $word as $(id -u)"; {WORK}')
        terminal.expect('asks')
        terminal.type('yes\n')
        terminal.expect('got yes as 0')
        command = machine.pid_in('command')
        terminal.type('\x03')
        machine.await_release_and_exit(command)


def test_a_command_under_sudo_is_killed_on_lock_loss_or_the_user_is_warned(run: Run) -> None:
    with Machine(run) as machine:
        words = [*AS_ANN, *machine.lock, '--ttl=3s', '--', 'sudo', 'sh', '-c', f'trap "" TERM HUP; {WORK}']
        terminal = Terminal(machine, *words)
        command = machine.pid_in('command')
        assert machine.ask('DELETE', '/v1/locks/a?force=true&reason=test').ok
        assert terminal.process.wait(20) == 122
        await_that('sudo ends what it ran in a terminal of its own', lambda: not is_alive(command), 9)

        holder = machine.start(*words)
        command = machine.pid_in('command')
        assert machine.ask('DELETE', '/v1/locks/a?force=true&reason=test').ok
        assert holder.wait(20) == 122 and is_alive(command)
        assert holder.stdout and b'still running without the lock' in os.read(holder.stdout.fileno(), 4096)


def test_of_two_jobs_that_cron_starts_together_one_runs(run: Run) -> None:
    with Machine(run) as machine:
        for jobs_of_others in '/etc/cron.d', '/var/spool/cron/crontabs':
            machine.mount(jobs_of_others, '-t', 'tmpfs')
        job = f"@reboot ann {' '.join(machine.lock)} --no-wait -- sh -c '{WORK}'; echo $? >>codes\n"
        Path('/etc/crontab').write_text('MAILTO=""\n' + 2 * job)
        machine.start('/usr/sbin/cron', '-f')
        command, codes = machine.pid_in('command'), machine.folder / 'codes'
        await_that('one gives up', lambda: codes.exists() and codes.read_text() == '123\n', 20)
        os.kill(command, signal.SIGTERM)
        await_that('the other ends', lambda: codes.read_text() == '123\n143\n', 20)
        assert not machine.is_held('a')


def serve_ssh(machine: Machine) -> list[str]:
    """Starts an SSH server, and returns the command prefix that runs a command there as ann."""
    port = free_ports(1)[0]
    (machine.folder / '.ssh').mkdir()
    assert machine.run('ssh-keygen', '-t', 'ed25519', '-N', '', '-f', 'key')[0] == 0
    shutil.copy(machine.folder / 'key.pub', machine.folder / '.ssh/authorized_keys')
    assert machine.run('dropbearkey', '-t', 'ed25519', '-f', 'host-key')[0] == 0
    machine.start('/usr/sbin/dropbear', '-F', '-s', '-r', 'host-key', '-p', f'127.0.0.1:{port}')
    ssh = ['ssh', '-F', 'none', '-i', 'key', '-p', str(port), '-oBatchMode=yes', '-oStrictHostKeyChecking=no',
           '-oUserKnownHostsFile=/dev/null', '-t', 'ann@127.0.0.1']
    await_that('the server lets her in', lambda: machine.run(*ssh, 'true')[0] == 0, 20)
    return ssh


def test_under_ssh_control_z_freezes_nothing_and_a_disconnect_frees_the_lock(run: Run) -> None:
    with Machine(run) as machine:
        ssh = serve_ssh(machine)
        for end in 'key', 'line':
            script = f'echo asks; read word; echo "got $word"; {WORK}'
            terminal = Terminal(machine, *ssh, 'exec', *machine.lock, '--', 'sh', '-c', f"'{script}'")
            terminal.expect('asks')
            terminal.type('\x1a')
            terminal.expect('^Z')
            terminal.type('yes\n')
            terminal.expect('got yes')
            command = machine.pid_in('command')
            if end == 'key':
                terminal.type('\x03')
            else:
                terminal.process.kill()
            machine.await_release_and_exit(command)


def remove_cgroup(cgroup: Path) -> None:
    await_that('its processes have ended', lambda: 'populated 0' in (cgroup / 'cgroup.events').read_text())
    for folder, _, _ in os.walk(cgroup, topdown=False):
        os.rmdir(folder)


def start_systemd(machine: Machine, unit: str) -> None:
    """Starts a user manager that knows only the units in the test's directory and sees only its own cgroup.
    """
    cgroups = machine.run('findmnt', '-nfo', 'TARGET', '-t', 'cgroup2')[1].decode().strip()
    own = Path('/proc/self/cgroup').read_text().split('0::')[-1].strip()
    cgroup = Path(cgroups + own, machine.folder.name)
    cgroup.mkdir()
    machine.callback(remove_cgroup, cgroup)
    Path('/run/systemd/system').mkdir(parents=True)
    machine.environment.update(XDG_RUNTIME_DIR='/run', SYSTEMD_UNIT_PATH=str(machine.folder))
    manager = f'mount -t cgroup2 none /sys/fs/cgroup && exec /lib/systemd/systemd --user --unit={unit}'
    machine.start('sh', '-c', f"echo 0 >{cgroup}/cgroup.procs && exec unshare -Cm sh -c '{manager}'")


def test_systemd_stops_the_command_by_one_signal_and_the_lock_is_held_until_it_has_tidied(run: Run) -> None:
    with Machine(run) as machine:
        (machine.folder / 'job').write_text('trap "echo TERM >>signals" TERM; echo $$ >command\n'
                                            'until [ -e tidy ]; do sleep 0.1; done')
        (machine.folder / 'job.service').write_text(
            f'[Unit]\nDefaultDependencies=no\n[Service]\nKillMode=mixed\nWorkingDirectory={machine.folder}\n'
            f'StandardOutput=null\nExecStart={" ".join(machine.lock)} -- sh job\n')
        start_systemd(machine, 'job.service')
        command, signals = machine.pid_in('command'), machine.folder / 'signals'
        stop = machine.start('systemctl', '--user', 'stop', 'job.service')
        await_that('the command is told', signals.exists, 20)
        assert machine.is_held('a')
        (machine.folder / 'tidy').touch()
        assert stop.wait(20) == 0 and signals.read_text() == 'TERM\n'
        assert not machine.is_held('a') and not is_alive(command)
