/** Runs the cases on the real gate, as root on a machine without an agent, and those that only Linux can show. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { subscribe } from 'node:diagnostics_channel';
import { setTimeout as sleep } from 'node:timers/promises';
import { linuxMachine } from '#agent/platform/machine/machine.ts';
import { resultOf } from '#agent/platform/workloads/probes.ts';
import { SERVICE_MANAGER } from '#agent/platform/workloads/service-manager.ts';
import { SYNC_GATES } from '#agent/platform/workloads/sync-gate/port.ts';
import { run } from '#agent/platform/workloads/systemd-driver.ts';
import { type Call, gateCases, type GateSubject, holding, staysBlocked, until } from './sync-gates.ts';
import { DIGEST } from './workloads.ts';

const FOLDERS = { stateDirectory: '/var/lib/robonet', runDirectory: '/run/robonet' };
const LISTENER = 'robonet-sync-gate.service';
const manager = linuxMachine(FOLDERS).use(SERVICE_MANAGER);
const volumeOf = (service) => `/srv/pool/${service}/live-1/data`;

/** Perl's `syscall`, by name. */
const NUMBERS =
  process.arch === 'x64'
    ? {
        fsync: 74,
        fdatasync: 75,
        syncfs: 306,
        msync: 26,
        mmap: 9,
        ioctl: 16,
        pwritev2: 328,
        ioSetup: 206,
        ioSubmit: 209,
      }
    : {
        fsync: 82,
        fdatasync: 83,
        syncfs: 267,
        msync: 227,
        mmap: 222,
        ioctl: 29,
        pwritev2: 287,
        ioSetup: 0,
        ioSubmit: 2,
      };
const call = (name, ...words) => `syscall(${[NUMBERS[name], ...words].join()}) >= 0`;
const FILE = `open(F, '+>', 'file') && syswrite(F, 'x')`;
const MAPPED = call('mmap', 0, 4096, 3, 1, 'fileno(F)', 0).replace(' >= 0', '');
const FSYNC = `${FILE} && ${call('fsync', 'fileno(F)')}`;
const submit = (flags, operation) =>
  `${FILE} && ($c = pack('Q')) && ${call('ioSetup', 1, '$c')} && ($x = 'x') &&
  ($r = pack('x12 L S x2 L ${operation === 1 ? 'P Q' : 'Q Q'} x24', ${flags}, ${operation}, fileno(F), ${operation === 1 ? '$x, 1' : '0, 0'})) &&
  ${call('ioSubmit', "unpack('Q', $c)", 1, "$l = pack('P', $r)")}`;
const openWith = (path, flags) => `sysopen(S, '${path}', ${flags})`;
/** `FS_IOC_SETFLAGS`, as `chattr` calls it. */
const setAttributes = (flags) => `${FILE} && ioctl(F, 0x40086602, $v = pack('Q', ${flags}))`;
const O_RDWR_CREAT = 0x42;
const O_DSYNC = 0x1000;
const O_SYNC = 0x10_1000;

/** A 32-bit program that calls `fsync` on its standard input, and exits with the result. */
function thirtyTwoBitProgram(): Buffer {
  const [machine, flags, code] =
    process.arch === 'x64'
      ? [3, 0, 'b87600000031dbcd8089c3b801000000cd80']
      : [40, 0x5_00_00_00, '0000a0e37670a0e3000000ef0170a0e3000000ef'];
  const ADDRESS = 0x1_00_00;
  const HEADER_BYTES = 52 + 32;
  const bytes = HEADER_BYTES + code.length / 2;
  // The ELF header after its identification, and one segment that loads the whole file.
  const header = [2 | (machine << 16), 1, ADDRESS + HEADER_BYTES, 52, 0, flags, 52 | (32 << 16), 1, 0];
  const segment = [1, 0, ADDRESS, ADDRESS, bytes, bytes, 5, 0x1000];
  const words = Buffer.from(Uint32Array.from([...header, ...segment]).buffer);
  return Buffer.concat([Buffer.from('\x7FELF\x01\x01\x01'.padEnd(16, '\0')), words, Buffer.from(code, 'hex')]);
}

/** Runs each file `N.job` in its volume in a process of its own, and writes the outcome to `N.result`. */
const PROGRAM = `chdir($ARGV[0]); $SIG{CHLD} = 'IGNORE'; $SIG{TERM} = sub { exit };
  open(R, '>', 'ready');
  until (select(undef, undef, undef, 0.02) < 0) {
    opendir(D, '.');
    for $job (grep { /job$/ } readdir(D)) {
      open(J, '<', $job); $code = join('', <J>); unlink($job);
      next if fork;
      $result = eval($code) ? 'ok' : "failed: $! $@";
      open(R, '>', $job =~ s/job/result/r); syswrite(R, $result); exit;
    }
  }`;

let jobs = 0;

function job(service: string, code: string): Call {
  jobs += 1;
  const path = `${volumeOf(service)}/${jobs}`;
  writeFileSync(path, code, { mode: 0o644 });
  renameSync(path, `${path}.job`);
  return {
    hasReturned() {
      const result = existsSync(`${path}.result`) ? readFileSync(`${path}.result`, 'utf8') : '';
      assert.match(result, /^(?:ok)?$/, `${code}: ${result}`);
      return result === 'ok';
    },
  };
}

const hasStarted = (service) => existsSync(`${volumeOf(service)}/ready`);

/** Without `settings`, the service has no container. */
async function launch(name: string, settings?: object): Promise<void> {
  mkdirSync(volumeOf(name), { recursive: true });
  rmSync(`${volumeOf(name)}/ready`, { force: true });
  const spec = {
    image: 'tiny',
    network: 'none',
    command: ['/usr/bin/perl', '-e', PROGRAM, '/data'],
    stopSignal: 'SIGTERM',
    mounts: [
      { type: 'volume', source: 'data', target: '/data' },
      { type: 'host', source: '/usr', target: '/usr', readOnly: true },
    ],
    ...settings,
  };
  await manager.start({
    name,
    version: '1',
    command: ['perl', '-e', PROGRAM, 'data'],
    environment: {},
    memoryBytes: null,
    stopTimeoutMs: 1_000,
    restartMs: 200,
    processesMax: 64,
    group: settings && { containers: { db: { image: { digest: DIGEST, volumes: [] }, spec } }, bundles: {} },
    fingerprints: new Map([['db', 'same']]),
    volumes: { paths: { data: volumeOf(name) }, fence: 'dbus.service' },
  });
}

async function start(name: string, settings?: object): Promise<void> {
  await subject.startAgent().attach(name);
  await launch(name, settings);
  await until(subject, () => hasStarted(name));
}

/** The sockets of the present agent. An agent that has ended does not connect again. */
const sockets: Socket[] = [];
subscribe('net.client.socket', ({ socket }) => sockets.push(socket));

const subject: GateSubject = {
  startAgent() {
    for (const socket of sockets.splice(0)) socket.removeAllListeners('close').destroy();
    return linuxMachine(FOLDERS).use(SYNC_GATES);
  },
  sync: (service) => job(service, FSYNC),
  bypass: (service) => job(service, `${openWith('log', O_RDWR_CREAT | O_SYNC)} && !fork && sleep(999); 1`),
  stop: (service) => manager.stop(service),
  sleep,
  patienceMs: Number(process.argv[2]),
};

async function expectHeld(gates, service: string, pending: Call): Promise<void> {
  const ticket = await until(subject, () => gates.state(service).waiting);
  assert.equal(pending.hasReturned(), false);
  gates.release(service, ticket);
  await until(subject, pending.hasReturned);
}

async function command(service: string, code: string, options = {}): Promise<Call> {
  const child = await manager.attach(service, 'db', ['/usr/bin/perl', '-e', `chdir('/data'); ${code} or die`], options);
  child.stdin.end();
  let result;
  void resultOf(child, subject.patienceMs).then((ended) => {
    result = ended;
  });
  return { hasReturned: () => result !== undefined && assert.equal(result.code, 0, result.output) === undefined };
}

const listenerPid = async () => Number(await run(['systemctl', 'show', '--value', '--property=MainPID', LISTENER]));

const linuxCases: Record<string, (service: string) => Promise<void>> = {
  async 'every kind of sync waits, and calls that concern no volume pass'(service) {
    const gates = await holding(subject, service);
    for (const code of [
      `${FILE} && ${call('fdatasync', 'fileno(F)')}`,
      `${FILE} && ${call('syncfs', 'fileno(F)')}`,
      `opendir(F, '.') && ${call('fsync', 'fileno(F)')}`,
      `${FILE} && ${call('msync', MAPPED, 4096, 4)}`,
      submit(0, 2),
      `${FILE} && ioctl(F, 0x9408, 0)`,
    ])
      await expectHeld(gates, service, job(service, code));
    for (const code of [
      `mkdir('/tmp'); ${FSYNC.replace('file', '/tmp/file')}`,
      `pipe(A, B) && !(${call('fsync', 'fileno(B)')}) && $! == 22`,
      `${FILE} && ${call('msync', MAPPED, 4096, 1)}`,
      openWith('/dev/null', 2 | O_SYNC),
      openWith('file', O_SYNC),
      submit(0, 1),
      setAttributes(0),
    ])
      await until(subject, job(service, code).hasReturned);
    assert.equal(gates.state(service).gap, undefined);
    gates.open(service);
  },

  async "SQLite's preparation of its journal passes, and its sync of the database waits"(service) {
    const gates = await holding(subject, service);
    const syncJournal = call('fdatasync', 'fileno(J)');
    const begin = `open(J, '+>', 'file-journal') && syswrite(J, pack('x20 N N', 512, 4096)) && ${syncJournal}`;
    const prepare = `${begin} && opendir(D, '.') && ${call('fsync', 'fileno(D)')} && ${syncJournal}`;
    await until(subject, job(service, prepare).hasReturned);
    for (const end of [`unlink('file-journal')`, 'truncate(J, 0)']) {
      const pending = job(service, `${prepare} && ${FSYNC} && ${end}`);
      await staysBlocked(subject, pending);
      assert.notEqual(statSync(`${volumeOf(service)}/file-journal`).size, 0);
      await expectHeld(gates, service, pending);
    }
    await expectHeld(gates, service, job(service, `${begin} && truncate(J, 0) && ${syncJournal}`));
    // Another program's journal, and a folder's sync after the commit, confirm something.
    await expectHeld(gates, service, job(service, FSYNC.replace('file', 'file-journal')));
    const syncFolder = `unlink('file-journal') && opendir(D, '.') && ${call('fsync', 'fileno(D)')}`;
    await expectHeld(gates, service, job(service, `${begin} && ${syncFolder}`));
    gates.open(service);
  },

  async 'a signal does not interrupt a waiting call'(service) {
    const gates = await holding(subject, service);
    // Perl's handlers lack SA_RESTART.
    const pending = job(service, `$SIG{ALRM} = sub { 1 }; alarm(1); ${FSYNC}`);
    await until(subject, () => gates.state(service).waiting);
    await sleep(1_300);
    await expectHeld(gates, service, pending);
    gates.open(service);
  },

  async 'calls survive the death of the listener, and wait on'(service) {
    const gates = await holding(subject, service);
    const taken = subject.sync(service);
    const stale = await until(subject, () => gates.state(service).waiting);
    const pid = await listenerPid();
    process.kill(pid, 'SIGSTOP');
    const queued = subject.sync(service);
    await sleep(200);
    process.kill(pid, 'SIGKILL');
    await until(subject, () => gates.state(service).waiting > stale);
    gates.release(service, stale);
    await run(['systemctl', 'daemon-reexec']);
    await staysBlocked(subject, taken);
    await staysBlocked(subject, queued);
    await expectHeld(gates, service, taken);
    await until(subject, queued.hasReturned);
    gates.open(service);
  },

  async 'no sync fails or hangs while the listener is killed again and again'(service) {
    const gates = subject.startAgent();
    await gates.attach(service);
    const loop = `${FILE}; ${call('fsync', 'fileno(F)')} or die until -e 'enough'; 1`;
    const writers = [job(service, loop), job(service, loop)];
    for (let kills = 0; kills < 8; kills += 1) {
      await sleep(150);
      await run(['systemctl', 'kill', '--signal=KILL', LISTENER], { acceptedCode: 1 });
    }
    writeFileSync(`${volumeOf(service)}/enough`, '');
    await until(subject, () => writers.every((writer) => writer.hasReturned()));
    gates.hold(service);
    await expectHeld(gates, service, subject.sync(service));
    gates.open(service);
  },

  async 'commands and one-off containers are gated, and their gaps end with them'(service) {
    const gates = await holding(subject, service);
    for (const options of [{}, { user: '0' }, { oneOff: true }])
      await expectHeld(gates, service, await command(service, FSYNC, options));
    for (const code of [
      openWith('log', O_RDWR_CREAT | O_DSYNC),
      `${FILE} && ($x = 'x') && ${call('pwritev2', 'fileno(F)', "$v = pack('P Q', $x, 1)", 1, 0, 0, 2)}`,
      submit(2, 1),
    ]) {
      gates.hold(service);
      const pending = await command(service, code);
      assert.deepEqual(await until(subject, () => gates.state(service).gap), {
        cause: 'synchronous-writes',
        container: 'db',
      });
      gates.open(service);
      await until(subject, () => pending.hasReturned() && gates.state(service).gap === undefined);
    }
  },

  async 'a 32-bit program is gated'(service) {
    const gates = await holding(subject, service);
    writeFileSync(`${volumeOf(service)}/old`, thirtyTwoBitProgram(), { mode: 0o755 });
    const pending = job(service, `$SIG{CHLD} = 'DEFAULT'; system('./old <file') == 0`);
    await expectHeld(gates, service, pending);
    gates.open(service);
  },

  async 'every other request of ioctl reaches the kernel'(service) {
    const failsWithEbadf = `!(${call('ioctl', -1, '$_ + 0', 0)}) && $! == 9`;
    const gates = subject.startAgent();
    const requests =
      'grep { $_ != 0x9408 && $_ != 0x6602 && $_ != 0x5820 && $_ != 0x4c00 && $_ != 0x4c0a } 0 .. 0xffff';
    await until(subject, job(service, `${failsWithEbadf} or die $_ for ${requests}; 1`).hasReturned);
    assert.equal(gates.state(service).gap, undefined);
  },

  async "Podman's profile still protects"(service) {
    // io_uring_setup and add_key.
    for (const number of [425, process.arch === 'x64' ? 248 : 217])
      await until(subject, job(service, `syscall(${number}, 0, 0, 0, 0, 0) < 0 && ($! == 38 || $! == 1)`).hasReturned);
  },

  async 'a container that started without the hook is a gap until it restarts, and keeps its files'(service) {
    const gates = subject.startAgent();
    await until(subject, job(service, `open(F, '>', '/own')`).hasReturned);
    rmSync(`/run/robonet/containers/${service}/db.hooks/gate.json`);
    await manager.restart(service, 'db');
    await gates.attach(service);
    assert.deepEqual(gates.state(service).gap, { cause: 'started-ungated', container: 'db' });
    await manager.restart(service, 'db');
    await expectHeld(await holding(subject, service), service, job(service, `-e '/own' && ${FSYNC}`));
    gates.open(service);
  },
};

async function privilegedContainer(): Promise<void> {
  await start('strong', { privileged: true });
  const gates = await holding(subject, 'strong');
  await expectHeld(gates, 'strong', subject.sync('strong'));
  const pending = job('strong', `syscall(425, 0, 0); 1`);
  assert.equal((await until(subject, () => gates.state('strong').gap)).cause, 'io-uring');
  gates.open('strong');
  await until(subject, pending.hasReturned);
  await manager.stop('strong');
}

async function expectGap(gates, service: string, pending: Call): Promise<object> {
  const gap = await until(subject, () => gates.state(service).gap);
  await staysBlocked(subject, pending);
  gates.open(service);
  await until(subject, pending.hasReturned);
  return gap;
}

async function synchronousAttribute(): Promise<void> {
  await start('strict');
  const gates = await holding(subject, 'strict');
  await expectGap(gates, 'strict', job('strict', setAttributes(8)));
  await manager.stop('strict');
  await sleep(300);
  assert.equal(gates.state('strict').gap.cause, 'synchronous-writes');
}

const mounts = [
  { type: 'volume', source: 'data', target: '/data' },
  { type: 'volume', source: 'data', subpath: 'app.db', isFile: true, target: '/app/app.db' },
  { type: 'host', source: '/usr', target: '/usr', readOnly: true },
];

async function filesBesideMountedFile(): Promise<void> {
  const syncOf = (path) => job('single', FSYNC.replace('file', path));
  const besideFile = { cause: 'synchronous-writes', container: 'db', isBesideFile: true };
  await start('single', { mounts, network: undefined });
  const gates = await holding(subject, 'single');
  await expectHeld(gates, 'single', syncOf('/app/app.db'));
  await until(subject, syncOf('/elsewhere').hasReturned);
  assert.equal(await gates.findFileBeside('single'), undefined);
  assert.deepEqual(await expectGap(gates, 'single', syncOf('/app/log')), besideFile);
  await until(subject, job('single', FILE.replace('file', '/app/app.db-wal')).hasReturned);
  await manager.stop('single');
  assert.deepEqual([gates.state('single').gap, gates.keptContainers('single')], [undefined, []]);
  await start('single', { mounts, network: undefined });
  await until(subject, job('single', `-s '/app/log' && -s '/app/app.db-wal'`).hasReturned);
  assert.deepEqual(gates.state('single').gap, besideFile);

  await manager.stop('single', true);
  await start('single', { mounts });
  await until(subject, job('single', `!-e '/app/log' && -s '/app/app.db-wal' && mkdir('/app/below')`).hasReturned);
  await until(subject, syncOf('/app/below/state').hasReturned);
  assert.equal(await gates.findFileBeside('single'), '/app/below/state');
  await until(subject, job('single', `unlink('/app/app.db-wal')`).hasReturned);
  await manager.stop('single', true);
  await start('single', { mounts, hostname: 'edited' });
  const [kept] = gates.keptContainers('single');
  await run(['podman', 'cp', `${kept}:/app/below/state`, '/root/gate/state']);
  assert.equal(readFileSync('/root/gate/state', 'utf8'), 'x');

  await until(subject, job('single', FILE.replace('file', '/app/unsynced')).hasReturned);
  assert.deepEqual([await gates.findFileBeside('single'), gates.state('single').gap], [undefined, undefined]);
  await until(subject, job('single', FILE.replace('file', '/app/app.db-wal')).hasReturned);
  assert.deepEqual(await until(subject, () => gates.state('single').gap), besideFile);
  await manager.stop('single');
  assert.deepEqual(gates.keptContainers('single'), [kept]);
  await gates.removeKeptContainers('single');
  assert.doesNotMatch(await run(['podman', 'ps', '--all']), /single/);
}

async function exemptService(): Promise<void> {
  await start('alone', { mounts });
  const gates = subject.startAgent();
  gates.exempt('alone');
  await manager.restart('alone', 'db');
  assert.equal(await gates.findFileBeside('alone'), undefined);
  await gates.attach('alone');
  assert.equal(gates.state('alone').gap.cause, 'started-ungated');
  gates.hold('alone');
  await until(subject, subject.sync('alone').hasReturned);
  gates.open('alone');

  await until(subject, job('alone', FSYNC.replace('file', '/app/log')).hasReturned);
  await manager.stop('alone');
  await start('alone', { mounts });
  await until(subject, job('alone', `-s '/app/log'`).hasReturned);
  await manager.stop('alone');
}

async function unsupportedMachine(): Promise<void> {
  const settings = '/etc/containers/containers.conf.d/runtime.conf';
  mkdirSync('/etc/containers/containers.conf.d', { recursive: true });
  writeFileSync(settings, '[engine]\nruntime = "/usr/bin/crun"\n');
  const gates = await holding(subject, 'plain');
  await launch('plain', {});
  assert.equal((await until(subject, () => gates.state('plain').gap)).cause, 'unsupported');
  await sleep(500);
  assert.equal(hasStarted('plain'), false);
  gates.open('plain');
  await until(subject, subject.sync('plain').hasReturned);
  rmSync(settings);
  await manager.stop('plain');
}

async function main(): Promise<void> {
  for (const [service, settings] of [['boxed', {}], ['bare']] as const) {
    await start(service, settings);
    const cases = Object.entries(linuxCases).slice(0, settings === undefined ? 4 : undefined);
    for (const [name, each] of cases) {
      console.log(service, name);
      await each(service);
    }
    for (const [name, each] of Object.entries(gateCases)) {
      console.log(service, name);
      await each(subject, service);
    }
  }
  for (const each of [
    privilegedContainer,
    synchronousAttribute,
    filesBesideMountedFile,
    exemptService,
    unsupportedMachine,
  ]) {
    console.log(each.name);
    await each();
  }
  console.log('passed');
  process.exit(0);
}

void main();
