/** Runs the examples of docs/guides/workflows.md and docs/examples. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Terminal } from '../lab/terminal.ts';
import { robonet, robonetOk } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';
import { foundWithVoters, stepsOf } from '../stage/workflows.ts';

const DOCS = join(import.meta.dirname, '../../../docs');
const PATIENT = { timeout: 60_000, interval: 300 };
const attic = () => lan.host('attic');
const sh = async (script) => (await attic().check(['sh', '-ec', `cd /srv; ${script}`], { timeoutMs: 120_000 })).trim();

const lan = useLan(
  () => ['attic', 'shed', 'cellar'].map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await foundWithVoters(lan.lab.hosts);
    for (const name of ['nightly-backup', 'disk-report', 'release'])
      await attic().writeFile(`/srv/${name}.yaml`, readFileSync(join(DOCS, `examples/${name}.yaml`)));
    for (const [, text, name] of readFileSync(join(DOCS, 'guides/workflows.md'), 'utf8').matchAll(
      /```yaml\n(name: (\S+)\n[^`]*)```/g,
    ))
      await attic().writeFile(`/srv/${name}.yaml`, text);
  },
);

test('the smallest file runs', async () => {
  expect(
    await sh('robonet workflow check hello.yaml; robonet workflow run hello.yaml; robonet workflow logs hello'),
  ).toMatch(/succeeded[^]*== second on \w+\ntwo$/);
});

test('WFL-01 a graph branches, fans out and joins, live in the terminal; mistakes are reported first', async () => {
  const terminal = await Terminal.open(attic(), ['robonet', 'workflow', 'run', '/srv/sizes.yaml']);
  await terminal.sees(/running, /);
  await terminal.sees(/sizes: succeeded/, 60_000);
  expect(terminal.text()).toMatch(/· total ← measure +pending[^]*✓ measure\[1\] +succeeded/);
  const steps = stepsOf(await robonetOk(lan.host('shed'), ['workflow', 'show', 'sizes']));
  expect([Number(steps.total.output), steps.warn.state]).toEqual([
    Number(steps['measure[0]'].output) + Number(steps['measure[1]'].output),
    'skipped',
  ]);

  await sh(
    `sed 's/echo one/echo one, after: [second]/' hello.yaml > cycle.yaml; sed 's/echo two/echo two, needs: memory>=900G/' hello.yaml > greedy.yaml`,
  );
  for (const [file, expected] of [
    ['cycle', /cycle.yaml:3:\d+: .*first → second → first/],
    ['greedy', /greedy.yaml:4:\d+: .*no node meets all requirements/],
    ['release', /release.yaml:\d+:\d+: inputs.version: has no value/],
  ])
    expect(await sh(`robonet workflow run ${file}.yaml 2>&1 || echo "exit $?"`)).toMatch(
      new RegExp(`${expected.source}[^]*exit 65$`),
    );
  expect((await robonetOk(attic(), ['workflow', 'list'])).runs).toHaveLength(2);
});

test('the example workflow disk-report measures every node and warns about a full disk', async () => {
  const steps = stepsOf(await robonetOk(attic(), ['workflow', 'run', '/srv/disk-report.yaml', '--input', 'limit=0']));
  expect(
    [0, 1, 2].map((index) => steps[`measure[${index}]`].attempts[0].node).sort((a, b) => a.localeCompare(b)),
  ).toEqual(['attic', 'cellar', 'shed']);
  expect(steps.warn.output).toMatch(/^The disk of \w+ is \d+ % full/);
  expect(JSON.parse(await sh('robonet kv get reports/fullest-disk'))).toMatchObject({ percent: expect.any(Number) });
});

test('the nightly backup is stored and verified', async () => {
  await sh('mkdir -p photos/2026; head -c 3000000 /dev/urandom > photos/2026/a.jpg; echo b > "photos/b c.txt"');
  expect(await sh('robonet workflow apply nightly-backup.yaml')).toContain('cron 0 3 * * * (Europe/Berlin)');
  expect(stepsOf(await robonetOk(lan.host('cellar'), ['workflow', 'run', 'nightly-backup']))).toMatchObject({
    verify: { output: '2 files' },
    report: { state: 'skipped' },
  });
  await sh(
    'robonet store get backups/attic.tar.gz restored.tar.gz; mkdir restored; tar -xzf restored.tar.gz -C restored; diff -r photos restored',
  );
});

test('a release is withdrawn when rejected, and published when approved', async () => {
  const answer = async (verb) => {
    await expect.poll(() => sh('robonet status || true'), PATIENT).toContain('Publish version 1.4.0?');
    await robonetOk(lan.host('shed'), ['workflow', verb, 'release']);
    return (await robonet(attic(), ['workflow', 'show', 'release', '--watch'])).document.state;
  };
  await sh('robonet workflow run release.yaml --input version=1.4.0 --detach');
  expect([await answer('reject'), await sh('robonet kv list release/ --json')]).toEqual([
    'failed',
    expect.not.stringContaining('staged'),
  ]);
  await sh('robonet workflow retry release --detach');
  expect([await answer('approve'), await sh('robonet kv get release/current')]).toEqual(['succeeded', '1.4.0']);
});

test('a sentence is saved as a workflow that runs', async () => {
  await sh(
    'robonet do "every hour tell me if any disk is over 95 %" --save disks.yaml; robonet workflow apply disks.yaml',
  );
  expect(stepsOf(await robonetOk(attic(), ['workflow', 'run', 'disks'])).query).toMatchObject({
    state: 'succeeded',
    output: { unreachable: [] },
  });
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
