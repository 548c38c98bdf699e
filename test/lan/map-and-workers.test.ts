/** `map`, pools, semaphores and barriers, from an operator's laptop that has no agent. */
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';
import { asAdmin } from './stage/provisioning.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const run = (script) =>
  lan.host('laptop').run(['bash', '-eo', 'pipefail', '-c', `cd; ${script}`], { user: 'admin', timeoutMs: 180_000 });
const sh = async (script) => {
  const { code, stdout, stderr } = await run(script);
  expect(code, `${script}\n${stderr}`).toBe(0);
  return stdout;
};
const eventually = (script) =>
  waitFor(script, { withinMs: 60_000, everyMs: 500, evidence: lan.evidence }, () => sh(script).then(() => true));

// Only `pi` has systemd.
const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: 'admin', programs: laptopPrograms() },
    { name: 'box' },
    { name: 'pi', kind: 'booted' },
  ],
  async () => {
    await sh(
      `provision --found home ${asAdmin(lan.host('box'))} --accept-new --yes; provision ${asAdmin(lan.host('pi'))} --accept-new --yes`,
    );
    await eventually('robonet map --dry-run -- true </dev/null | grep "over box, pi"');
  },
);

test('map uses every node, keeps the input order, and never lets a shell read an item', async () => {
  expect(await sh('seq 1000 1020 | robonet map -- factor {}')).toBe(await sh('seq 1000 1020 | factor'));
  expect(new Set((await sh(`seq 16 | robonet map -- sh -c 'sleep 0.3; uname -n'`)).trim().split('\n'))).toEqual(
    new Set(['box', 'pi']),
  );
  const items = ['$(id)', '`id`; id', `it's "a b"`, '$HOME %h {}', 'ä/b.c'];
  await lan.host('laptop').writeFile('/srv/items', items.join('\r\n'));
  expect(await sh(`robonet map -- printf '%s\\n' < /srv/items`)).toBe(`${items.join('\n')}\n`);
  expect(await sh(`printf 'a\\nb\\0c\\0' | robonet map -0 -- printf '\\377%s' | od -An -c | tr -d ' '`)).toBe(
    '377a\\nb377c\n',
  );
  await eventually('robonet pool status 2>&1 | grep "no pools"');
});

test('map sends a script, and a resumed run repeats only what failed', async () => {
  await sh(
    `printf 'box\\nnas\\npi\\n' > hosts.txt; echo 'test $1 != nas || { echo down >&2; exit 1; }; echo $1 first' > check.sh`,
  );
  const command = 'robonet map --resume done.jsonl --file check.sh -- sh check.sh {} < hosts.txt';
  expect(await run(command)).toMatchObject({
    code: 2,
    stdout: 'box first\npi first\n',
    stderr: expect.stringMatching(/'nas' failed on \w+: exited with code 1: down/),
  });
  expect((await run(`echo 'echo $1 second' > check.sh; ${command}`)).stderr).toContain('add --keep-results');
  expect(await sh(command.replace('map', 'map --keep-results'))).toBe('box first\nnas second\npi first\n');
});

test('an interrupted map stops its commands', async () => {
  const isSleeping = async () =>
    (await Promise.all(['box', 'pi'].map((name) => lan.host(name).processes())))
      .flat()
      .some(({ command }) => command === 'sleep 777');
  const mapping = await lan
    .host('laptop')
    .start(['robonet', 'map', '--', 'sleep'], { user: 'admin', stdin: '777\n'.repeat(20) });
  await waitFor('the commands run', { withinMs: 60_000 }, isSleeping);
  await sh('kill -INT $(pgrep -f "^robonet map")');
  await mapping.ended;
  await waitFor('the commands are gone', { withinMs: 60_000 }, async () => !(await isSleeping()));
});

test('the agents keep workers running until they are stopped', async () => {
  await sh('robonet worker start primes --all -- factor {}');
  expect(await sh('robonet pool submit primes 91 --wait')).toBe('91: 7 13\n');
  for (let round = 0; round < 2; round += 1) await sh('seq 20 | robonet pool submit primes --id batch1');
  await eventually(`robonet pool status primes --json | grep '"waiting":0,"running":0,"succeeded":21,'`);
  expect(await sh('robonet pool status primes')).toMatch(/^box +healthy[^]*^pi +healthy/m);
  expect(await sh('robonet pool jobs primes batch1-15')).toContain('15: 3 5');
  await sh('robonet worker stop primes');
  await eventually(`robonet pool status primes --json | grep '"workers":\\[\\]'`);
});

test('a long-lived worker runs on the laptop or on a node', async () => {
  await sh(`echo 's/"input"/"output"/' > echo.sed`);
  const worker = await lan
    .host('laptop')
    .start(['robonet', 'worker', 'start', 'echo', '--json-lines', '--', 'sed', '-uf', '/home/admin/echo.sed'], {
      user: 'admin',
    });
  expect(await sh('seq 2000 | robonet pool submit echo --wait')).toBe(await sh('seq 2000'));
  expect(await sh('robonet pool drain echo')).toMatch(/^drained \w+\/laptop\.\d+/);
  expect((await worker.ended).code).toBe(0);
  await sh('robonet worker start echo --on pi --json-lines --file echo.sed -- sed -uf echo.sed');
  expect(await sh(`robonet pool submit echo --json-input '{"a":[1]}' --wait`)).toBe('{"a":[1]}\n');
});

test('commands share a semaphore and meet at a barrier', async () => {
  const upload = `robonet semaphore run uplink --limit 1 -- sh -ec 'mkdir busy; sleep 0.3; rmdir busy; echo ok'`;
  expect(await sh(`for n in 1 2; do robonet barrier wait recording 2 && ${upload} & done; wait`)).toBe('ok\nok\n');
  await expectNobodyQuarantined(lan);
});
