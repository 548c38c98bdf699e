/** Compares `app exec` through crun with `app exec` through Podman, on Podman 5 and 4.3. */
import { describe, expect, test } from 'vitest';
import { appsTree } from './lab/base-tree.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const FOLDER = '/run/robonet/containers/shop';
const COMPOSE = `services:
  root:
    image: localhost/tiny:1
    environment: {PASSWORD: '\${PASSWORD}', LINES: "one\\ntwo"}
  confined:
    image: localhost/tiny:1
    hostname: till
    working_dir: /data
    init: true
    tty: true
    cap_drop: [NET_RAW, DAC_OVERRIDE]
    security_opt: ['no-new-privileges:true']
    pids_limit: 50
    ulimits: {nofile: 500, nproc: 1000}
    volumes: [./passwd:/etc/passwd:ro]
  unlimited:
    image: localhost/tiny:1
    ulimits: {nofile: 500, nproc: 1000, stack: -1}
  user:
    image: localhost/tiny:1
    user: '1000'
  member:
    image: localhost/tiny:1
    volumes: [./passwd:/etc/passwd:ro, ./group:/etc/group:ro]
`;

/** Shell commands in which `run` is `app exec` in one container. */
const BEHAVIOURS = {
  'exit codes': 'for code in 0 1 125 255; do run sh -c "echo ran; exit $code"; echo $?; done',
  signal: `run sh -c 'kill -KILL $$'`,
  'missing program': 'run absent',
  'program that is not executable': 'run /www/index.html',
  'program in no known format': `run sh -c 'echo text >/tmp/text; chmod +x /tmp/text'; run /tmp/text`,
  arguments: `run printf '[%s]' '' '$HOME' '%n' '--help' $'a\\nb' 'ü"\\'`,
  user: `run sh -c 'id; pwd; umask'`,
  environment: 'run env | sort',
  confinement: `run grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp|SigBlk|SigIgn)' /proc/self/status`,
  limits: 'run cat /proc/self/limits /proc/self/cgroup /proc/self/oom_score_adj',
  descriptors: `run sh -c 'find /proc/$$/fd -type l -exec stat -Lc %F {} +; true'`,
  'separate outputs': `run sh -c 'echo out; echo err >&2; echo out >/dev/stdout; echo err >/dev/stderr'`,
  'no input': 'run cat',
  input: 'robonet app exec -i shop $container -- cat <large | cmp - large',
  'slow reader': `run sh -c 'sleep 600 & for i in $(seq 30); do cat /bin/busybox; done' | (sleep 2; cksum)`,
  'background process': `pid=$(run sh -c 'sleep 600 & echo $!'); run sh -c "kill $pid"`,
  ...Object.fromEntries(
    ['INT', 'KILL'].map((signal) => [
      `client that gets SIG${signal}`,
      `set -m; robonet app exec shop $container -- sh -c 'trap "echo TERM >/tmp/end; exit" TERM; echo up; sleep 600 & wait' >up &
      until [ -s up ]; do sleep 0.1; done; kill -${signal} $!; wait $! 2>/dev/null; echo $?; rm up
      run sh -c 'until [ -s /tmp/end ]; do sleep 0.1; done; cat /tmp/end; rm /tmp/end'`,
    ]),
  ),
};

const trees = { podman5: await appsTree([], 'trixie'), podman4: await appsTree([], 'bookworm') };
const lan = useLan(
  () =>
    Object.entries(trees).map(([name, base]) => ({
      name,
      kind: 'full',
      base,
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    await Promise.all(Object.keys(trees).map(prepare));
  },
);

async function prepare(name) {
  const host = lan.host(name);
  await found(host);
  const image = await tinyImage({ name: 'localhost/tiny:1', text: 'hello', applets: ['rm', 'seq'] });
  await host.check(['robonet', 'image', 'push', '-'], { stdin: image, timeoutMs: 180_000 });
  const script = `mkdir /srv/shop; cd /srv/shop; cat >compose.yaml; echo PASSWORD=hunter1 >.env
    echo root:x:0:0::/root:/bin/sh >passwd; echo bin:x:1:root >group
    head -c 5M /dev/urandom >large; robonet app up --yes`;
  await host.check(['sh', '-ec', script], { stdin: COMPOSE, timeoutMs: 180_000 });
}

describe.each(Object.keys(trees))('%s', (name) => {
  async function sh(container, script) {
    const prelude = `cd /srv/shop; container=${container}; run() { robonet app exec shop $container -- "$@"; }`;
    const { code, stdout, stderr } = await lan
      .host(name)
      .run(['bash', '-c', `${prelude}\n${script}`], { timeoutMs: 60_000 });
    return { code, stdout, stderr };
  }

  /** Without its runtime file, a container is like one that an earlier release started. */
  const throughPodman = (container, script) =>
    sh(container, `mv ${FOLDER}/$container.runtime .; trap 'mv $container.runtime ${FOLDER}' EXIT\n${script}`);

  async function expectSame(container, script) {
    const expected = await throughPodman(container, script);
    expect(await sh(container, script), container).toEqual(expected);
    return expected;
  }

  test.each(['root', 'confined'])('a command in the container %s does not start Podman', async (container) => {
    const script = `mount --bind /bin/false /usr/bin/podman; run echo ran; umount /usr/bin/podman`;
    expect((await sh(container, script)).stdout).toBe('ran\n');
    expect((await throughPodman(container, script)).stdout).toBe('');
  });

  test.each(Object.entries(BEHAVIOURS))('the same as through Podman: %s', async (_, script) => {
    for (const container of ['root', 'confined']) await expectSame(container, script);
  });

  test.each(['unlimited', 'user', 'member'])('a command in the container %s is left to Podman', async (container) => {
    const { user, limits, 'separate outputs': outputs, input } = BEHAVIOURS;
    expect(await expectSame(container, [user, limits, outputs, input].join('\n'))).toMatchObject({ code: 0 });
  });

  // Podman 4 sometimes loses this output.
  test('a command need not read all of its input', async () => {
    const script = 'yes | robonet app exec -i shop $container -- head -n 1';
    expect(await sh('root', script)).toEqual({ code: 0, stdout: 'y\n', stderr: '' });
  });

  test('the input of a client that is killed does not look complete', async () => {
    const script = `mkfifo input; exec 3<>input
      for attempt in $(seq 10); do
        robonet app exec -i shop root -- sh -c 'echo up; read line; touch /tmp/complete' <input >up &
        until [ -s up ]; do sleep 0.05; done; kill -KILL $!; rm up
      done
      while systemctl list-units 'robonet-task-*' | grep -q 'command in'; do sleep 0.1; done
      run test ! -e /tmp/complete`;
    expect(await sh('root', script)).toMatchObject({ code: 0 });
  });

  test('a command does not run in a one-off container', async () => {
    const script = `robonet app run shop root -- sh -c 'touch /tmp/one-off; echo up; sleep 3' |
      { read -r && run test ! -e /tmp/one-off; }`;
    expect(await sh('root', script)).toMatchObject({ code: 0 });
  });

  test('a command that fails runs once', async () => {
    const script = `for code in 1 126 127 255; do run sh -c "echo $code >>/tmp/runs; exit $code"; done; run cat /tmp/runs`;
    expect((await sh('root', script)).stdout).toBe('1\n126\n127\n255\n');
  });

  test("only root can read a command's process file, which is deleted when the command ends", async () => {
    const script = `run sh -c 'echo up; sleep 2' | { read -r; stat -c '%a %U' ${FOLDER} ${FOLDER}/exec-*; cat; }
      run absent; ls ${FOLDER} | grep ^exec-`;
    expect((await sh('root', script)).stdout).toBe('700 root\n600 root\n');
  });

  test('a new home folder applies to the next command', async () => {
    await sh('root', `run sh -c 'echo root:x:0:0::/new:/bin/sh >/etc/passwd'`);
    expect((await expectSame('root', `run sh -c 'echo $HOME'`)).stdout).toBe('/new\n');
  });

  test('a paused or stopped container refuses a command', async () => {
    await sh('confined', 'podman pause robonet-shop.confined');
    expect(await expectSame('confined', 'run true')).toMatchObject({ code: 255 });
    await sh('confined', 'podman unpause robonet-shop.confined; systemctl stop robonet-container-shop.confined');
    expect((await sh('confined', 'run true')).stderr).toContain('container confined is not running');
  });
});
