import { expect, onTestFinished, test } from 'vitest';
import { stageBoard, stageFacts, stagings } from '#test/kit/stage-facts.ts';
import { Terminal } from './lab/terminal.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { startReceiver, until } from './stage/monitoring.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();

// Only `nas` has systemd.
const lan = useLan(
  () =>
    ['laptop', 'attic', 'nas'].map((name) => ({
      name,
      programs: { robonet: robonetProgram() },
      ...(name === 'nas' && { kind: 'booted' as const }),
    })),
  async () => {
    stageBoard(lan.host('attic').path('/srv/facts'), 'raspberry-pi-4b');
    stageFacts(lan.host('attic').path('/srv/facts'), stagings['under-voltage']);
    await lan.host('attic').writeFile('/etc/robonet/config.yaml', 'facts: /srv/facts\n');
    await sh('systemd-run --unit backup --wait false || true', 'nas');
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), ['attic', 'nas'].map(lan.host));
    await waitForMembers(lan.host('laptop'), ['laptop', 'attic', 'nas']);
  },
);

test('a bad rule is refused with its line, and a default rule reaches ntfy', async () => {
  const receiver = startReceiver(lan.host('laptop'));
  onTestFinished(receiver.stop);
  const file = `receivers:\n  - ntfy: ${receiver.url}/my-topic\nrules:\n  - name: busy\n    when: cpu > 90\n    for: 10m\n`;
  await lan.host('laptop').writeFile('/srv/alerts.yaml', file.replace('cpu', 'cpuu'));
  expect(await sh('! robonet alerts apply /srv/alerts.yaml 2>&1')).toMatch(
    /alerts.yaml:5:\d+: there is no metric 'cpuu'; did you mean cpu\?/,
  );
  await lan.host('laptop').writeFile('/srv/alerts.yaml', file);
  await sh('robonet alerts apply /srv/alerts.yaml');
  await until('the test is delivered', () => sh('robonet alerts test'));
  await until('the alert fires', async () =>
    expect(await sh('robonet alerts')).toMatch(/under-voltage +warning +firing .* Supply voltage too low: attic/),
  );
  await until('ntfy has it', () =>
    expect(receiver.bodies('/my-topic').join()).toContain('Supply voltage too low: attic'),
  );
  await sh('robonet alerts acknowledge under-voltage; robonet alerts silence --on attic --for 2h');
  expect(await sh('robonet alerts')).toMatch(/acknowledged by laptop[^]*all rules on attic until/);
});

test('top is live, and metrics draws the history', async () => {
  const terminal = await Terminal.open(lan.host('laptop'), ['robonet', 'top']);
  onTestFinished(() => terminal.close());
  await terminal.sees(/attic .* under-voltage[^]*nas .* failed service[^]*3 of 3 nodes answer/, 90_000);
  terminal.type('q');
  expect((await terminal.ended()).code).toBe(0);
  expect(await sh('robonet metrics attic --since 1h')).toMatch(/^under_voltage +·+█+ +yes/m);
  expect(await sh('robonet metrics attic --since 10m --metric temperature')).toMatch(/°C │ +█/);
});

test('logs, timeline and trace find what happened', async () => {
  expect(await sh('robonet logs CONDITION --since 2d')).toMatch(/attic +\w+ +CONDITION_BEGAN/);
  expect(await sh('robonet timeline --around "$(date +%H:%M)"')).toContain('ALERT_FIRING');
  expect(await sh('id=$(robonet run --detach --on nas -- true); robonet trace $id')).toMatch(
    /laptop +send → nas: accepted/,
  );
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
