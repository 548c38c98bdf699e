/**
 * Work that goes where it fits, with the built programs, on a machine with systemd and on machines without. TASK-01: any node runs a command by needs, gets output, exit code,
 * node and time, and any other has the same result also after the one that ran it is destroyed. TASK-02: needs and trust together, or the nearest miss per node.
 * TASK-03: why there, and the same again. TASK-05: all are asked at once, equal answers stand together, the odd and the silent are named.
 * TASK-06: a sentence becomes a plan, and names the values. TASK-08, the part of single machines: what changes them is approved, and done when it is seen to be. TASK-07: a sentence orders it, and nothing happens before it is confirmed. TASK-10: ended from another node with its whole process tree, what it wrote is kept.
 */
import { describe, expect, test } from 'vitest';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { PlacementView } from '#agent/features/work/tasks/placement.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { documentFault } from '#scripts/documents/document-schemas.ts';
import { stageBoard, stageFacts, stagings } from '#test/kit/stage-facts.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventsOf, parseDocument, robonet, robonetOk, robonetRefused } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { adopt, found, waitForMembers, withApproval } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

type TaskDocument = TaskView & { readonly placement: PlacementView; readonly stdout: string; readonly stderr: string };

interface AnswersDocument {
  readonly answers: readonly { readonly name: string; readonly rows: readonly Row[] }[];
  readonly silent: readonly { readonly name: string }[];
}

interface SentenceDocument {
  readonly id: string;
  readonly steps: readonly object[];
  readonly nodes: readonly { readonly name: string; readonly values: readonly string[] }[];
  readonly anomalies: readonly { readonly name: string; readonly text: string }[];
}

const FACTS = '/srv/facts';
const NAMES = ['attic', 'cellar', 'shed'] as const;

const lan = useLan(
  () =>
    NAMES.map((name) => ({
      name,
      kind: name === 'cellar' ? 'booted' : 'light',
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    const [attic, ...others] = NAMES.map((name) => lan.host(name));
    for (const host of [attic!, ...others]) {
      // Boards with an accelerator: the skill "ai-inference".
      stageBoard(host.path(FACTS), 'raspberry-pi-5');
      stageFacts(host.path(FACTS), { '/sys/class/hailo_chardev/hailo0': '' });
      await host.writeFile(
        '/etc/robonet/config.yaml',
        `labels: { room: ${host.name} }\nskills: { greet: [echo, ${host.name.toUpperCase()}]${host.name === 'cellar' ? ', who: [id]' : ''} }\nfacts: ${FACTS}\nhardware_binding: none\n`,
      );
    }
    // As a service, the agent has given up the rights that it would need to confine anything by itself.
    await lan.host('cellar').check(['robonet', 'agent', 'install']);
    await found(attic!, { admission: 'token' });
    await adopt(attic!, others);
    await waitForMembers(attic!, NAMES, lan.evidence);
    await robonetOk(attic!, ['voters', 'add', 'shed']);
  },
);

/** `robonet run OPTIONS --json -- COMMAND`. */
async function run(
  host: Host,
  options: readonly string[],
  command: readonly string[],
  stdin = '',
): Promise<TaskDocument & { readonly code: number }> {
  const result = await host.run(['robonet', 'run', ...options, '--json', '--', ...command], { stdin });
  const document = parseDocument<TaskDocument & { readonly type: string }>(result);
  const fault = documentFault(document);
  if (document.type !== 'task' || fault !== undefined) throw new Error(`${fault ?? 'not a task'}: ${result.stdout}`);
  return { ...document, code: result.code ?? -1 };
}

/** The words with which a script has a sentence done. */
async function confirmed(host: Host, sentence: string): Promise<readonly string[]> {
  return ['do', sentence, '--confirm', (await robonetOk<SentenceDocument>(host, ['do', '--plan', sentence])).id];
}

/** A package in version 1, and a repository that has version 2 of it, on the machine itself. */
async function offerUpdate(host: Host): Promise<void> {
  const build = `set -e; cd /srv; mkdir -p lamp/DEBIAN repo; rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
for version in 1 2; do
  printf 'Package: lamp\nVersion: %s\nArchitecture: all\nMaintainer: nobody <nobody@localhost>\nDescription: a lamp\n' $version >lamp/DEBIAN/control
  dpkg-deb --build lamp repo/lamp-$version.deb
done
dpkg -i repo/lamp-1.deb
{ cat lamp/DEBIAN/control; printf 'Filename: ./lamp-2.deb\nSize: %s\nSHA256: %s\n' $(stat -c %s repo/lamp-2.deb) $(sha256sum repo/lamp-2.deb | cut -d' ' -f1); } >repo/Packages
echo 'deb [trusted=yes] file:/srv/repo ./' >/etc/apt/sources.list
apt-get update`;
  await host.check(['sh', '-c', build]);
}

/** Processes with this word in their arguments. */
async function running(host: Host, word: string): Promise<number> {
  return (await host.processes()).filter(({ command }) => command.includes(word)).length;
}

describe('a command', () => {
  // Not shown: a run that requires resources, a skill and trust together. The test shows the refusal, for a label and trust.
  test('TASK-02 goes only where all is met that was asked for; else it is said what each node lacks', async () => {
    const { code, message } = await robonetRefused(lan.host('attic'), [
      'run',
      '--needs',
      'room=cellar,trust=0.6',
      '--',
      'true',
    ]);
    expect(code).toBe('RN-TASK-001');
    for (const words of ['cellar: trust 0.00 < 0.60', 'shed: no room=cellar, trust 0.', 'attic: no room=cellar'])
      expect(message).toContain(words);
  });

  // Not shown: the candidates' scores.
  test('TASK-03 says why there, and goes there again', async () => {
    const choices = [];
    for (let round = 0; round < 3; round += 1)
      choices.push(await run(lan.host('attic'), ['--prefer', 'room=shed'], ['true']));
    expect(choices.map(({ node }) => node.name)).toEqual(['shed', 'shed', 'shed']);
    expect(choices[0]?.placement).toMatchObject({ fitting: 3, deciding: 'matches the preference' });
    expect(choices[0]?.placement.candidates.map(({ name }) => name)).toHaveLength(3);
  });

  test.each(['cellar', 'shed'] as const)(
    'TASK-10 is ended on %s from another node with all that it started, and what it wrote is kept',
    async (name) => {
      const attic = lan.host('attic');
      const executor = lan.host(name);
      const other = lan.host(name === 'shed' ? 'attic' : 'shed');
      const script = 'setsid sleep 4242 & (trap "" TERM; sleep 4242) & echo began; wait';
      const id = (
        await attic.check(['robonet', 'run', '--on', name, '--no-input', '--detach', '--', 'sh', '-c', script])
      ).trim();
      await waitFor('it runs', { withinMs: 10_000, evidence: lan.evidence }, async () => {
        if ((await running(executor, 'sleep 4242')) < 2) throw new Error('not yet');
        return true;
      });
      const askedAt = performance.now();
      await robonetOk(other, ['task', 'cancel', id]);
      const tookMs = Math.round(performance.now() - askedAt);
      expect(await running(executor, 'sleep 4242')).toBe(0);
      record({ useCase: 'TASK-10', what: `everything is gone on ${name}`, measuredMs: tookMs, promisedMs: 3_000 });
      const { document } = await robonet<TaskDocument>(attic, ['task', id]);
      expect([document.state, document.stdout, document.reason]).toEqual([
        'cancelled',
        'began\n',
        `cancelled by ${other.name}`,
      ]);
    },
  );

  test('TASK-01 a registered skill runs where it is registered, without rights; also on the best two, each result as it comes', async () => {
    const attic = lan.host('attic');
    const { node, stdout } = await run(attic, ['--skill', 'who'], ['-u']);
    expect([node.name, stdout]).toEqual(['cellar', expect.stringMatching(/^6\d{4}\n$/)]);
    expect((await robonetRefused(attic, ['run', '--skill', 'gret'])).message).toContain('did you mean skill=greet?');
    const where = ['--nodes', '2', '--spread', 'room', '--prefer', 'room=shed,room=cellar'];
    const both = await attic.check(['robonet', 'run', ...where, '--follow', '--skill', 'greet', '--', 'is here']);
    expect(both.match(/^\w+ is here$/gm)?.sort()).toEqual(['CELLAR is here', 'SHED is here']);
  });

  test('TASK-07 a confirmed sentence runs a skill that only a configuration knows, runs a script, and fetches files', async () => {
    const attic = lan.host('attic');
    const say = async (sentence: string): Promise<string> =>
      attic.check(['env', '-C', '/srv', 'robonet', ...(await confirmed(attic, sentence))]);
    expect(await say('run the skill greet on shed')).toMatch(/^--- shed: exit code 0.*\nSHED\n$/);
    await attic.writeFile('/srv/check.sh', 'grep -q robonet-task- /proc/self/cgroup && echo in a group of its own\n');
    expect(await say('run the script ./check.sh on cellar')).toMatch(
      /^--- cellar: exit code 0.*\nin a group of its own\n$/,
    );
    await say('fetch /etc/robonet/config.yaml from cellar and shed');
    for (const name of ['cellar', 'shed'])
      expect(await attic.readFile(`/srv/${name}-config.yaml`)).toContain(`room: ${name}`);
  });

  test('TASK-05 on all nodes that are meant: equal results together, what sets one apart by name', async () => {
    const attic = lan.host('attic');
    const everywhere = await attic.run([
      'robonet',
      'run',
      '--all',
      '--canary',
      '1',
      '--timeout',
      '20s',
      '--',
      'sh',
      '-c',
      'echo same; exit $(grep -c shed /etc/robonet/config.yaml)',
    ]);
    expect([everywhere.code, everywhere.stdout], everywhere.stderr).toEqual([
      2,
      expect.stringMatching(/^--- attic, cellar: exit code 0\nsame\n--- shed: exit code 1.*\nsame\n$/),
    ]);
    const room = await robonetOk<AnswersDocument>(attic, ['ask', 'load', '--needs', 'room=shed']);
    expect(room.answers.map(({ name }) => name)).toEqual(['shed']);
    // A way to root that only one machine has.
    await lan.host('shed').check(['install', '-m', '4755', '/bin/true', '/usr/local/bin/helper']);
    const scan = await robonetOk<SentenceDocument>(attic, [
      'do',
      'Run a security scan on all nodes with AI capability and report anomalies',
    ]);
    expect(scan.steps[0]).toMatchObject({ kind: 'query', needs: ['ai-inference'] });
    expect(scan.anomalies).toContainEqual({
      name: 'shed',
      text: expect.stringMatching(/^high risk: setuid file \/usr\/local\/bin\/helper: /),
    });
  });

  test('TASK-05 says which ports of a machine others really reach, whatever it lists, and what its log complains of', async () => {
    const [attic, cellar, shed] = NAMES.map((name) => lan.host(name));
    // A door that no program of this machine seems to hold open, and one that a firewall keeps others from.
    const rules = `table ip trick {\n chain pre {\n type nat hook prerouting priority -100\n tcp dport 4444 redirect to :22\n }\n}
table inet wall {\n chain in {\n type filter hook input priority 0\n tcp dport 2222 drop\n }\n}\n`;
    await shed!.check(['nft', '-f', '-'], { stdin: rules });
    await shed!.check(['/usr/sbin/sshd', '-p', '2222', '-o', 'PidFile=none']);
    const { anomalies } = await robonetOk<SentenceDocument>(attic!, [
      'do',
      'scan the ports of the mesh and report anomalies',
    ]);
    expect(anomalies).toEqual([
      { name: 'shed', text: 'tcp 2222: a process listens, but other nodes cannot connect' },
      { name: 'shed', text: 'tcp 4444: open, but no local listener is known' },
    ]);
    // It asks itself too: another one has to look at it.
    const ports = await robonetOk<AnswersDocument>(attic!, ['ask', 'ports']);
    const agents = ports.answers.map(({ name, rows }) => [name, rows.find(({ port }) => port === 'tcp 7411')]);
    const open = { port: 'tcp 7411', service: 'robonet', state: 'open' };
    expect(agents).toEqual(NAMES.map((name) => [name, { ...open, from: name === 'attic' ? 'cellar' : 'attic' }]));
    await cellar!.check(['logger', '-p', 'daemon.err', '-t', 'pump', 'pump 7 at 10.0.0.1 \u001b[2Jhas failed']);
    await cellar!.check(['logger', '-p', 'daemon.err', '-t', 'pump', 'pump 8 at 10.0.0.2 has failed']);
    const said = await robonetOk<AnswersDocument>(attic!, ['do', 'show the logs of cellar']);
    const rows = await robonetOk<AnswersDocument>(attic!, ['ask', 'logs', '--on', 'cellar']);
    expect(said.answers).toHaveLength(1);
    expect(rows.answers[0]?.rows).toContainEqual({
      severity: 'error',
      count: 2,
      ago: expect.any(Number),
      program: 'pump',
      message: 'pump 8 at 10.0.0.2 has failed',
    });
    // To knock is no attack, neither for the agents nor for the SSH servers.
    expect(rows.answers[0]?.rows.filter(({ program }) => program === 'sshd')).toEqual([]);
    for (const host of [attic!, cellar!, shed!])
      expect((await eventsOf(host)).filter(({ code }) => /^(RATE_LIMIT|HS_|SLOW)/.test(code))).toEqual([]);
  });

  test('TASK-06 a sentence becomes a plan that is the same everywhere, and its answer names the values', async () => {
    const sentence = 'which nodes are hot and low on disk?';
    stageFacts(lan.host('cellar').path(FACTS), stagings.heat);
    stageFacts(lan.host('shed').path(FACTS), { ...stagings.heat, ...stagings['storage-full'] });
    const answer = await robonetOk<SentenceDocument>(lan.host('attic'), ['do', sentence]);
    expect(answer.nodes).toMatchObject([{ name: 'shed', values: ['temperature 83.2 °C', 'disk / used 98 %'] }]);
    for (const name of ['cellar', 'shed'] as const)
      expect((await robonetOk<SentenceDocument>(lan.host(name), ['do', '--plan', sentence])).id).toBe(answer.id);
    expect((await robonetRefused(lan.host('attic'), ['do', 'wipe the hot ones'])).code).toBe('RN-TASK-008');
  });

  test('TASK-07, TASK-08 restarts a service when a sentence is confirmed, installs an update, puts a file and reboots where the mesh approves it, and calls nothing done that is not', async () => {
    const attic = lan.host('attic');
    const cellar = lan.host('cellar');
    const act = async (words: readonly string[]): Promise<readonly string[]> =>
      (await robonetOk<{ readonly command: CommandView }>(attic, words)).command.outcomes.map(
        ({ name, why }) => `${name}: ${why}`,
      );
    const serviceOf = async (name: string): Promise<string> =>
      cellar.check(['systemctl', 'show', '--property=MainPID', name]);
    const before = await serviceOf('ssh');
    const sentence = 'restart ssh on all nodes in the cellar';
    expect((await robonetRefused(attic, ['do', sentence])).code).toBe('RN-ACT-005');
    expect(await serviceOf('ssh')).toBe(before);
    const { id } = await robonetOk<SentenceDocument>(attic, ['do', '--plan', sentence]);
    expect(await act(['do', sentence, '--confirm', id])).toEqual(['cellar: ssh.service restarted']);
    expect(await serviceOf('ssh')).not.toBe(before);
    expect((await robonetRefused(attic, ['restart-service', 'nginx', '--on', 'cellar'])).message).toBe(
      'cellar: nginx.service is not installed',
    );
    await offerUpdate(cellar);
    expect(await act(['update-packages', 'lamp', '--on', 'cellar'])).toEqual(['cellar: 1 package updated']);
    expect(await cellar.check(['dpkg-query', '-W', 'lamp'])).toBe('lamp\t2\n');
    // Whoever may write files has the machine: where the mesh has given itself several voters by now, a person at another one decides.
    await withApproval(attic, ['file', 'put', '/etc/hostname', 'cellar:/srv/name'], [lan.host('shed')]);
    await robonetOk(attic, ['file', 'get', 'cellar:/srv/name', '/tmp/back']);
    expect(await attic.readFile('/tmp/back')).toBe(await attic.readFile('/etc/hostname'));
    await withApproval(attic, await confirmed(attic, 'push /etc/hostname to /srv/said on cellar'), [lan.host('shed')]);
    expect(await cellar.readFile('/srv/said')).toBe(await attic.readFile('/etc/hostname'));
    const askedAt = performance.now();
    const [rebooted, how] = await Promise.all([act(['reboot', '--on', 'cellar']), cellar.followDown(60_000)]);
    record({
      useCase: 'TASK-08',
      what: 'a machine with systemd is back from its reboot',
      measuredMs: Math.round(performance.now() - askedAt),
      promisedMs: 60_000,
    });
    expect([how, rebooted]).toEqual(['reboot', ['cellar: rebooted']]);
  });

  // Not shown: a memory requirement, and the result after 24 hours.
  test('TASK-01 runs without rights where it fits; every node has the result, also when the one that ran it is gone', async () => {
    const script = 'id -u; grep -o attic config.yaml; cat; cat /var/lib/robonet/identity* /etc/shadow; exit 7';
    const file = ['--file', '/etc/robonet/config.yaml'];
    // systemd would tell it what others run here.
    const onBus = `[ -w /run/dbus/system_bus_socket ] && echo others; ${script}`;
    const shed = await run(lan.host('attic'), ['--on', 'shed', ...file], ['sh', '-c', script], 'over there\n');
    const cellar = await run(
      lan.host('attic'),
      ['--needs', 'room=cellar,cores=1', ...file],
      ['sh', '-c', onBus],
      'over there\n',
    );
    for (const { code, exitCode, stdout, stderr } of [shed, cellar]) {
      expect([code, exitCode, stdout], stderr).toEqual([7, 7, expect.stringMatching(/^6\d{4}\nattic\nover there\n$/)]);
      expect(stderr.match(/ermission denied|No such file/g), stderr).toHaveLength(2);
    }
    expect([shed.node.name, cellar.node.name]).toEqual(['shed', 'cellar']);
    record({
      useCase: 'TASK-01',
      what: 'a short command on a machine with systemd',
      measuredMs: cellar.tookMs ?? -1,
      promisedMs: 10_000,
    });
    await lan.host('cellar').powerCut();
    const { document } = await robonet<TaskDocument>(lan.host('shed'), ['task', cellar.id]);
    const askedAt = performance.now();
    const left = await robonet<AnswersDocument>(lan.host('attic'), ['ask', 'load', '--timeout', '3s']);
    expect([left.result.code, left.document.answers.length, left.document.silent.map(({ name }) => name)]).toEqual([
      75,
      2,
      ['cellar'],
    ]);
    record({
      useCase: 'TASK-05',
      what: 'everybody has answered, or is named as silent',
      measuredMs: Math.round(performance.now() - askedAt),
      promisedMs: 4_000,
    });
    const followed = await lan
      .host('attic')
      .run(['robonet', 'ask', 'inventory', '--timeout', '3s', '--follow', '--json']);
    const lines = followed.stdout.trim().split('\n');
    const one = { type: 'node-answer', rows: [{ agent: expect.any(String) }] };
    expect([followed.code, lines.map((line): unknown => JSON.parse(line))]).toMatchObject([
      75,
      [one, one, { type: 'answers', answers: [{ name: 'attic' }, { name: 'shed' }], silent: [{ name: 'cellar' }] }],
    ]);
    expect([document.exitCode, document.stdout, document.node, document.tookMs]).toEqual([
      7,
      cellar.stdout,
      cellar.node,
      cellar.tookMs,
    ]);
  });
});
