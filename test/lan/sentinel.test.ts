// Sentinel's stages take real time, so each test has its own mesh and they run side by side.
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import type { Fault } from './lab/faults.ts';
import type { Host } from './lab/host/host.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, invite, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

vi.setConfig({ testTimeout: 400_000 });

const lan = useLan(() => []);
const FAULTY = '--socket /tmp/faulty/agent.sock';
const BASELINES = '/var/lib/robonet/features/sentinel/peers.json';
const sh = async (host: Host, script) =>
  (await host.check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const until = (what, check: () => Promise<unknown>) =>
  waitFor(what, { withinMs: 200_000, everyMs: 1_000 }, () => check().then(() => true));
const eventually = (host: Host, script) => until(`${host.name}: ${script}`, () => sh(host, script));
const explain = async (host: Host, node) => JSON.parse(await sh(host, `robonet sentinel explain ${node} --json`));
const shows = (host: Host, node, expected) =>
  until(`${host.name} on ${node}`, async () => expect(await explain(host, node)).toMatchObject(expected));
const events = async (host: Host, code: RegExp) =>
  (await host.readFile('/var/lib/robonet/events.jsonl'))
    .split('\n')
    .flatMap((line) => (code.test(line) ? JSON.parse(line).text : []));
const RESTRICTIONS = /"SENTINEL_(QUARANTINE|DISCONNECT)"/;

async function meshOf(...names: string[]) {
  const [founder, ...others] = await lan.lab.addHosts(
    names.map((name) => ({ name, programs: { robonet: robonetProgram(), busybox: '/bin/busybox' } })),
  );
  await found(founder!, { name: founder!.name });
  await adopt(founder!, others);
  await waitForMembers(founder!, names);
  return [founder!, ...others];
}

async function addFaultyMember(founder: Host, name: string) {
  const host = await lan.lab.addHost({ name, programs: { robonet: robonetProgram() } });
  await sh(host, 'mkdir /tmp/faulty');
  const script = join(import.meta.dirname, 'stage/stranger/faulty-member.ts');
  // An agent kills all leftover tasks that it sees. Outside a PID namespace, those are the tasks of every LAN.
  const isolated = ['env', '-C', host.path('/tmp/faulty'), 'unshare', '--pid', '--mount-proc', '--kill-child'];
  const { child } = host.startOnNetwork([...isolated, process.execPath, script, '/proc/1/cwd', name], {
    keepInputOpen: true,
    timeoutMs: 400_000,
  });
  await eventually(host, '[ -S /tmp/faulty/agent.sock ]');
  await sh(
    host,
    `echo ${await invite(founder)} | robonet ${FAULTY} join --token-file - --peer ${founder.address} --no-start --wait 60`,
  );
  await sh(founder, `robonet node verify ${name}`);
  return {
    host,
    behave: (line: string) => void child.stdin!.write(`${line}\n`),
    end: () => void child.kill('SIGKILL'),
  };
}

describe.concurrent('Sentinel', () => {
  // Not shown of SECU-08: the hour of learning. The test lets the nodes learn for a minute, and saves that as an hour.
  test('SECU-08 two observers agree on ten times the usual messages; SECU-10 a false accuser only loses weight', async () => {
    const observers = await meshOf('desk', 'porch');
    const [desk, porch] = observers;
    const chatty = await addFaultyMember(desk, 'chatty');
    await eventually(desk, 'robonet node chatty --ping 1');
    chatty.behave('accuse porch');
    await shows(desk, 'porch', {
      stage: 'normal',
      reports: [{ observer: 'chatty', stage: 'disconnect', signed: expect.anything() }],
    });
    await shows(desk, 'chatty', { weight: expect.closeTo(1 / 3) });
    chatty.behave('stop');
    expect(await events(desk, /SENTINEL_REFUTED/)).toEqual([
      expect.stringContaining('chatty accused porch, but no quorum agrees'),
    ]);
    expect(await sh(desk, 'robonet run --on porch -- echo works')).toBe('works');

    let usual = 0;
    const { aid } = await explain(desk, 'chatty');
    for (const host of observers) await shows(host, 'chatty', { messages: { learningMinutesLeft: 59 } });
    for (const host of observers) {
      await sh(host, 'robonet agent stop');
      const saved = JSON.parse(await host.readFile(BASELINES));
      saved[aid].baseline.minutes = 60;
      usual = Math.max(usual, Math.expm1(saved[aid].baseline.mean));
      await host.writeFile(BASELINES, JSON.stringify(saved));
      await sh(host, 'robonet agent start');
    }
    await shows(porch, 'chatty', { messages: { learningMinutesLeft: 0 } });
    // For a minute after a member returns, the limit is higher.
    await new Promise((resolve) => setTimeout(resolve, 70_000));
    chatty.behave(`chatter ${Math.max(25, 10 * usual)}`);
    const finding = { measure: 'messages', rule: 'statistical' };
    const { elapsedMs } = await shows(desk, 'chatty', { stage: 'alert', reports: [{ finding }, { finding }] });
    record({
      useCase: 'SECU-08',
      what: 'ten times the usual messages: two observers agree',
      measuredMs: Math.round(elapsedMs),
      promisedMs: 10_000,
    });
    expect(await sh(desk, 'robonet sentinel explain chatty')).toMatch(
      /porch: alert, \d+ control messages in 5 s \(usual: 0 to \d+\)/,
    );
    expect(await events(desk, RESTRICTIONS)).toEqual([]);
    chatty.end();
  });

  test('SECU-08 a large transfer raises no alert and a port scan does; SECU-09 it ends by itself, and the history stays', async () => {
    const [study, hall, scanner] = await meshOf('study', 'hall', 'scanner');
    expect(await sh(study, 'robonet run --on scanner -- head -c 100000000 /dev/zero | wc -c')).toBe('100000000');
    await shows(study, 'scanner', { messages: { learningMinutesLeft: 60 }, stage: 'normal', history: [] });
    const scan = [study, hall].map(
      ({ address }) => `for port in {7000..7500}; do : 2> /dev/null > /dev/tcp/${address}/$port || true; done`,
    );
    await sh(scanner!, `for round in 1 2; do ${scan.join('; ')}; done`);
    const finding = { measure: 'ports' };
    const { elapsedMs } = await shows(study, 'scanner', { stage: 'alert', reports: [{ finding }, { finding }] });
    record({
      useCase: 'SECU-08',
      what: 'port scan: two observers agree',
      measuredMs: Math.round(elapsedMs),
      promisedMs: 10_000,
    });
    await shows(study, 'scanner', {
      stage: 'normal',
      history: [{ text: expect.stringContaining('closed ports') }, { text: 'scanner is back to normal' }],
    });
  });

  // Not shown of SECU-09: the 30 quiet minutes that end a quarantine, and that a quarantined node approves nothing. The other tests show both.
  // Not shown of SECU-10: the check of the accused's chain, which the simulator covers.
  test('SECU-08 SECU-09 SECU-10 new verbs lead to alert, quarantine and disconnect, which binds a node that was offline', async () => {
    const [laptop, attic, cellar, loft] = await meshOf('laptop', 'attic', 'cellar', 'loft');
    await sh(loft!, 'robonet agent stop');
    const shed = await addFaultyMember(laptop, 'shed');
    for (const host of [laptop, attic, cellar!]) await eventually(host, 'robonet ask memory --on shed');
    const placement = 'robonet run --why --dry-run -- true 2>&1';
    await eventually(laptop, `${placement} | grep shed`);
    await sh(shed.host, `robonet ${FAULTY} run --no-input --on laptop -- true`);
    shed.behave('methods');
    const { elapsedMs } = await until('two reports', async () =>
      expect((await explain(laptop, 'shed')).reports.length).toBeGreaterThan(1),
    );
    record({
      useCase: 'SECU-08',
      what: 'unknown methods: two observers agree',
      measuredMs: Math.round(elapsedMs),
      promisedMs: 10_000,
    });
    expect(await sh(laptop, 'robonet sentinel explain shed')).toContain(
      '30 unknown methods in a minute (usual: 0 to 20)',
    );

    await shows(laptop, 'shed', { stage: 'quarantine' });
    shed.behave('stop');
    expect(await sh(laptop, placement)).not.toContain('shed');
    await sh(shed.host, `! robonet ${FAULTY} run --no-input --on laptop -- true`);
    expect(await sh(laptop, 'robonet ask memory --on shed')).toContain('shed');

    shed.behave('methods');
    for (const host of [laptop, attic, cellar!]) await shows(host, 'shed', { stage: 'disconnect' });
    shed.behave('stop');
    await eventually(laptop, '! robonet ask memory --on shed');
    expect(await sh(laptop, '! robonet run --no-input --on shed -- true 2>&1')).toContain(
      'robonet sentinel explain shed',
    );
    const steps = await events(attic, /"SENTINEL_(ALERT|QUARANTINE|DISCONNECT)"/);
    expect(steps.map((text) => /Next: (\w+) in \d.*Undo: `robonet sentinel release shed`/.exec(text)?.[1])).toEqual([
      'quarantine',
      'disconnect',
      'reconnect',
    ]);
    await sh(loft!, 'robonet agent start');
    await shows(loft!, 'shed', { stage: 'disconnect' });

    await sh(laptop, 'robonet sentinel release shed');
    for (const host of [laptop, attic, loft!]) await shows(host, 'shed', { stage: 'normal' });
    await eventually(laptop, `robonet ask memory --on shed && ${placement} | grep shed`);
    expect(await sh(attic, 'robonet sentinel explain shed')).toMatch(
      /is quarantined[^]*is disconnected[^]*back to normal/,
    );
    shed.end();
  });

  test('SECU-11 it spares a voter that the quorum needs, and says so', async () => {
    const [office] = await meshOf('office', 'garage');
    const needed = await addFaultyMember(office, 'needed');
    await sh(office, 'robonet sentinel mode observe');
    needed.behave('methods');
    await shows(office, 'needed', { stage: 'alert', withheld: 'observe' });
    await sh(office, 'robonet voters add needed');
    await until('the vote', async () =>
      expect(JSON.parse(await sh(office, 'robonet status --json || true')).mesh.voters).toBe(2),
    );
    await sh(office, 'robonet sentinel mode enforce');
    await shows(office, 'needed', {
      stage: 'alert',
      withheld: 'quorum',
      next: expect.stringContaining('below quorum'),
    });
    expect(await sh(office, 'robonet kv put still works >&2; robonet status || true')).toContain(
      'will not quarantine it',
    );
    needed.end();
  });

  test('SECU-11 when the whole LAN degrades, nobody is quarantined', async () => {
    const hosts = await meshOf('north', 'south', 'east', 'west');
    const faults: Fault[] = [];
    for (const host of hosts) faults.push(await lan.lab.lose(host, 45));
    await until('doubt', async () =>
      expect((await Promise.all(hosts.map((host) => events(host, /SENTINEL_DOUBT/)))).join()).toContain(
        'network or me, not them',
      ),
    );
    await new Promise((resolve) => setTimeout(resolve, 45_000));
    for (const fault of faults) expect(await fault.count()).toBeGreaterThan(0);
    for (const fault of faults) await fault.heal();
    for (const host of hosts) expect(await events(host, RESTRICTIONS)).toEqual([]);
    await waitForMembers(hosts[0], ['north', 'south', 'east', 'west']);
  });
});
