import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { PLUGIN_NODES as NODES, pluginHosts, preparePluginMesh, putPlugin, shell } from './stage/plugins.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const lan = useLan(pluginHosts, preparePluginMesh);
const sh = (script, host = 'laptop') => shell(lan.host(host), script);
const fails = (script) => sh(`! { ${script}; } 2>&1`);
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 60_000, everyMs: 300, evidence: lan.evidence }, () => sh(script, host).then(() => true));
const put = (name, code, manifest = {}) => putPlugin(lan.host('laptop'), name, code, manifest);
const install = async (name, code, manifest = {}, nodes = NODES) => {
  await put(name, code, manifest);
  await sh(`robonet plugin install ./${name} --sign --yes ${nodes.map((node) => `--on ${node}`).join(' ')}`);
};
const show = async (name) => JSON.parse(await sh(`robonet plugin show ${name} --json`));
const events = async (host, code) =>
  (await lan.host(host).readFile('/var/lib/robonet/events.jsonl'))
    .split('\n')
    .filter((line) => line.includes(`"${code}"`));
const signAsAcme = (name, options = '') =>
  sh(`mkdir -p acme; HOME=/srv/acme robonet plugin sign ./${name} --json ${options}`).then(
    (out) => JSON.parse(out).key,
  );
const PACKAGES = '/var/lib/robonet/features/plugins/packages';

test('PLUG-01 a signed plugin comes from a neighbour, and is routable only on the chosen nodes', async () => {
  await put('where', 'return context.node', { tier: 2, permissions: { mesh: ['nodes'] } });
  await sh(`robonet plugin trust acme ${await signAsAcme('where')} --yes`);
  expect(await sh('robonet plugin install ./where --on pi --yes 2>&1')).toMatch(
    /where 1.0.0\nPublisher +acme .*\nTier +tier 2 .*\nPermissions +list the nodes/,
  );
  expect(await fails('robonet run --on box --skill where')).toContain('skill=where');
  await sh(`rm -r where ${PACKAGES}/*`);
  const startedAt = performance.now();
  expect(await sh('robonet plugin install where --on box --yes >&2; robonet run --on box --skill where')).toBe('box');
  record({
    useCase: 'PLUG-01',
    what: 'install until the first result',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: 5_000,
  });
});

test('PLUG-02 an altered, unsigned, expired or revoked plugin is refused and recorded on every node asked', async () => {
  const attempt = () => fails('robonet plugin install ./bad --on pi --on box --on nas --yes');
  await put('bad', 'return 1', { tier: 2 });
  expect(await attempt()).toMatch(/signature check failed.*unsigned/);
  await signAsAcme('bad', '--expires 1s');
  await eventually('! robonet plugin install ./bad --on pi --dry-run');
  expect(await attempt()).toMatch(/expiry check failed.*acme/);
  await signAsAcme('bad');
  await sh('cp bad/main.ts good.ts; echo "// edit" >> bad/main.ts');
  expect(await attempt()).toMatch(/integrity check failed: main.ts.*acme/);
  await sh('cp good.ts bad/main.ts; robonet plugin revoke acme --yes');
  await eventually('[ $(robonet plugin show where | grep -c "refused; revocation") = 2 ]');
  expect(await attempt()).toMatch(/revocation check failed.*acme/);
  for (const node of NODES) {
    const refused = (await events(node, 'PLUGIN_REFUSED')).filter((line) => line.includes('from laptop'));
    expect(refused.map((line) => /(\w+) check failed/.exec(line)?.[1])).toEqual([
      'signature',
      'expiry',
      'integrity',
      'revocation',
    ]);
    expect((await events(node, 'PLUGIN_STARTED')).join()).not.toContain('bad 1.0.0');
  }
  await sh('! robonet run --skill where; robonet plugin remove where');
});

// Not shown: the list of attempts for executables and tier 1, which the kernel denies without reporting.
test('PLUG-03 PLUG-08 attempts without permission are denied, listed and rated, and the policy can stop the plugin', async () => {
  const attempts = [
    `context.readFile('/srv/canary')`,
    `fetch('http://${lan.host('box').address}:8080/')`,
    `require('child_process').exec('true')`,
    'process.env.HOME',
  ];
  await install(
    'nosy',
    `return (await Promise.allSettled([${attempts.map((each) => `async () => ${each}`)}].map((call) => call()))).map(({ value }) => value)`,
    { tier: 2 },
    ['pi'],
  );
  expect(await sh('robonet plugin show nosy')).toMatch(
    /Publisher +root .*\nTier +tier 2 \(standard\)\nPermissions +none\n[^]*Rating +6 of 6, fully confined/,
  );
  expect(await sh('robonet run --skill nosy')).toBe('[null,null,null,null]');
  const card = await sh('robonet plugin show nosy');
  expect(card).toMatch(
    /pi: running[^]*calls 1[^]*Denied +read \/srv\/canary\n +connect to .*\n +call child_process.exec\("true"\)\n +read the environment variable HOME/,
  );
  expect(card).toMatch(/4 of 6, limited access\n +-2: it tried something that it never declared/);
  await sh('robonet config set plugins.on_violation stop; robonet run --skill nosy || true');
  await eventually('robonet plugin show nosy | grep "pi: disabled; it broke its permissions"');
  await sh('robonet config unset plugins.on_violation; robonet plugin remove nosy');
});

test('PLUG-04 an update with more permissions activates only after approval', async () => {
  await install('grow', `return 'old'`, { tier: 2, permissions: { mesh: ['nodes'] } }, ['pi']);
  await put('grow', `return 'new'`, {
    version: '2.0.0',
    tier: 2,
    permissions: { mesh: ['nodes'], read: ['/var/log'] },
  });
  expect(await fails('robonet plugin upgrade ./grow --sign')).toMatch(
    /1.0.0 -> 2.0.0[^]*\+ read \/var\/log \(new\)[^]*needs confirmation/,
  );
  expect(await sh('robonet run --skill grow')).toBe('old');
  const approvals = async () => JSON.parse(await sh('robonet audit --json')).commands.length;
  const before = await approvals();
  await sh('robonet plugin upgrade ./grow --sign --yes');
  expect(await approvals()).toBe(before + 1);
  expect(await sh('robonet run --skill grow; robonet plugin remove grow >&2')).toBe('new');
});

// Not shown: single missed heartbeats. The test checks that no member is declared down.
test('PLUG-05 a plugin is stopped at each limit, restarts with back-off, and is disabled everywhere after three crashes', async () => {
  const script = `#!/bin/sh
case $3 in
  memory) exec perl -e '$x = "x" x (100 << 20); $y = $x . 1';;
  cpu) exec perl -e '$end = time + 4; 1 while time < $end; printf "%.2f", (times)[0] + (times)[1]';;
  processes) exec perl -e 'for (1 .. 40) { $pid = fork // die "fork: $!"; $pid or sleep 5, exit }';;
  disk) head -c 30000000 /dev/zero > /scratch/full;;
esac`;
  await install('greedy', script);
  const lostBefore = await events('laptop', 'MEMBER_DOWN');
  await Promise.all(
    NODES.map(async (node) => {
      // At a tenth of a core, four seconds hold 0.4 s of CPU time, however busy the machine is.
      expect(Number(await sh(`robonet run --on ${node} --skill greedy cpu`))).toBeLessThan(0.8);
      expect(await fails(`robonet run --on ${node} --skill greedy processes`)).toContain(
        'fork: Resource temporarily unavailable',
      );
      expect(await fails(`robonet run --on ${node} --skill greedy disk`)).toContain('No space left');
    }),
  );
  expect(await fails('robonet run --on pi --skill greedy memory')).toMatch(/Out of memory|memory limit/);
  for (const node of ['box', 'nas', 'nas', 'nas'])
    await eventually(
      `{ robonet run --on ${node} --skill greedy memory 2>&1 || true; } | grep "^greedy failed: .* memory limit of 64"`,
    );
  await eventually('[ $(robonet plugin show greedy | grep -c ": disabled; it crashed 3 times on nas") = 3 ]');
  expect((await events('nas', 'PLUGIN_CRASHED')).map((line) => /restarting in (\d)/.exec(line)?.[1])).toEqual([
    '1',
    '2',
  ]);
  const notices = (await Promise.all(['laptop', ...NODES].map((node) => events(node, 'PLUGIN_DISABLED')))).flat();
  expect(notices.filter((line) => line.includes('greedy'))).toHaveLength(1);
  expect(await sh('robonet status || true')).toContain('plugin greedy is disabled');
  expect(await events('laptop', 'MEMBER_DOWN')).toEqual(lostBefore);
  expect(await sh('robonet plugin resume greedy; robonet plugin remove greedy')).toContain('running on box, nas, pi');
});

test('PLUG-06 a raw script runs only where it is allowed, needs approval for several nodes, and is kept', async () => {
  expect(await fails('echo id | robonet plugin script --on pi')).toContain('has not opted in');
  for (const node of NODES) await sh(`robonet config set plugins.scripts true --node ${node}`);
  await eventually('echo id | robonet plugin script --on pi --on box --on nas --dry-run');
  expect(await sh(`echo 'id -u' | robonet plugin script --on pi`)).toMatch(/\b6\d{4}$/);
  expect(await fails('echo id | robonet plugin script --all')).toContain('--yes');
  expect(await fails('robonet run --on pi --skill raw-script id')).toContain('not allowed');
  const { results } = JSON.parse(await sh(`echo 'echo $((6 * 7))' | robonet plugin script --all --yes --json`));
  const kept = await Promise.all(results.map(async ({ id }) => JSON.parse(await sh(`robonet task ${id} --json`))));
  expect(kept).toMatchObject(
    results.map(({ node }) => ({ node, command: ['raw-script', 'echo $((6 * 7))\n'], stdout: '42\n' })),
  );
  expect(results.map(({ node }) => node.name).sort()).toEqual(NODES);
  expect(await sh('robonet audit')).toContain('run the script');
});

test('PLUG-07 an upgrade under load fails no task, and one command returns to the old version', async () => {
  await install(
    'busy',
    `console.log('called with', context.args); return 'old' + (await context.input())`,
    { tier: 2 },
    ['pi'],
  );
  const slow = sh('{ until [ -e upgraded ]; do sleep 0.2; done; echo er; } | robonet run --skill busy slow');
  const load = sh(
    'until [ -e upgraded ]; do robonet run --no-input --skill busy; done; robonet run --no-input --skill busy',
  );
  await eventually('robonet plugin logs busy -n 500 | grep slow');
  await put('busy', `return 'new'`, { tier: 2, version: '1.1.0' });
  await sh('robonet plugin upgrade ./busy --sign; touch upgraded');
  expect(await slow).toBe('older');
  expect(await load).toMatch(/^(old\n)+(new\n)*new$/);
  expect(await sh('robonet plugin rollback busy >&2; robonet run --no-input --skill busy')).toBe('old');
});

// Not shown: a node whose agent itself was replaced; the other nodes rely on its report.
test('PLUG-09 a claim of tier 0 is refused, and an edited manifest suspends that node', async () => {
  await put('kernel', 'return 1', { tier: 0 });
  expect(await fails('robonet plugin install ./kernel --on pi --sign')).toMatch(
    /tier check failed.*not among the built-in features/,
  );
  await install('humble', 'return context.node', {}, ['box', 'pi']);
  const { digest } = await show('humble');
  await sh(`sed -i 's/^{/{"tier":1,/' ${PACKAGES}/${digest}/plugin.yaml`, 'pi');
  const startedAt = performance.now();
  for (const other of ['laptop', 'box'])
    await eventually('{ robonet status || true; } | grep "plugins on pi are suspended: plugin.yaml of humble"', other);
  record({
    useCase: 'PLUG-09',
    what: 'edit until the other nodes report it',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: 10_000,
  });
  expect(
    await sh('! robonet run --skill busy && ! robonet run --on pi --skill humble && robonet run --skill humble'),
  ).toBe('box');
  expect(await sh('robonet plugin resume humble >&2; robonet run --on pi --skill humble')).toBe('pi');
  await sh('robonet plugin remove busy; robonet plugin remove humble');
});

describe('the sandbox', () => {
  const probe = readFileSync('test/lan/stage/sandbox-probe.pl', 'utf8');

  test('holds a canary file, a canary process and a second plugin', async () => {
    for (const node of NODES)
      await sh(
        `echo secret > canary; CANARY=1 setsid -f bash -c 'exec -a canary sleep 600' &> /dev/null; su pi -c 'cat canary'`,
        node,
      );
    await install('other', '#!/bin/sh\necho mine >> /state/other; cat /state/other', { tier: 1 });
    for (const node of NODES)
      expect(await sh(`for i in 1 2; do robonet run --on ${node} --skill other; done`)).toBe('mine\nmine\nmine');
  });

  test.each([
    [1, 64],
    [2, 16],
    [3, 8],
    [4, 8],
  ])('of tier %i blocks the escape list, and allows %i tasks', async (tier, tasks) => {
    await (tier === 4
      ? lan.host('laptop').writeFile('/srv/probe.pl', probe)
      : install(`probe${tier}`, probe, { tier }));
    for (const node of NODES) {
      const out = await sh(
        tier === 4
          ? `robonet plugin script probe.pl --on ${node} | tail -n +2`
          : `robonet run --on ${node} --skill probe${tier}`,
      );
      expect.soft(out, node).toBe(`done with ${tasks - 1} children`);
      await eventually('! pgrep -fx "sleep 4321"', node);
    }
  });

  test('runs the verified copy after the package on disk is swapped', async () => {
    await sh(`echo 'echo swapped' > ${PACKAGES}/${(await show('other')).digest}/main`, 'box');
    expect(await sh('robonet run --on box --skill other')).toMatch(/^mine/);
  });

  test('shows a granted folder of /sys, and a file that only a group may read', async () => {
    for (const node of NODES)
      await sh('echo line > /var/log/own.log; chgrp adm /var/log/own.log; chmod 640 /var/log/own.log', node);
    const read = ['/sys/devices/system/cpu', '/var/log/own.log'];
    await install('reader', `return context.readFile('${read[0]}/online') + context.readFile('${read[1]}')`, {
      tier: 2,
      permissions: { read },
    });
    for (const node of NODES) expect(await sh(`robonet run --on ${node} --skill reader`)).toMatch(/^0.*\nline$/);
  });

  test('grants a device to tier 1, and read-only to tier 2', async () => {
    for (const node of NODES) await sh('mknod -m 660 /dev/sensor0 c 1 5; chgrp dialout /dev/sensor0', node);
    const script = '#!/bin/sh\nhead -c3 /dev/sensor0 | wc -c; echo > /dev/sensor0 && echo written; true';
    const permissions = { devices: ['/dev/sensor0'] };
    await install('device1', script, { tier: 1, permissions });
    for (const node of NODES) expect(await sh(`robonet run --on ${node} --skill device1`)).toBe('3\nwritten');
    await install('device2', `return context.readFile('/dev/sensor0').length`, { tier: 2, permissions });
    for (const node of NODES) expect(await sh(`robonet run --on ${node} --skill device2`)).toBe('4096');
  });

  test('stops JavaScript that exhausts memory, spins or suspends itself, and scripts at their limits', async () => {
    const stopped = async (name, code, tier, node, reason) => {
      await install(name, code, { tier }, [node]);
      expect(await fails(`robonet run --skill ${name}`)).toContain(reason);
    };
    const hoard = (item) => `const all = []; for (let i = 0; i < 600; i++) all.push(${item});`;
    await Promise.all([
      stopped('spin', 'for (;;) await null;', 3, 'pi', 'did not respond'),
      stopped('regex', `/(a+)+$/.test('a'.repeat(60) + 'b')`, 2, 'box', 'did not respond'),
      stopped('frozen', `process.kill(process.pid, 'SIGSTOP')`, 1, 'box', 'did not respond'),
      fails('echo sleep 100 | robonet plugin script --on pi').then((out) =>
        expect(out).toContain('ran for more than 30'),
      ),
      (async () => {
        await stopped('strings', hoard(`'x'.repeat(1 << 20) + i`), 2, 'pi', 'memory limit');
        await stopped('arrays', hoard('new Uint8Array(1 << 20)'), 3, 'box', 'memory limit');
        await stopped('buffers', hoard('Buffer.alloc(1 << 20, 1)'), 1, 'nas', 'memory limit');
        await stopped('heap', hoard('Array(1 << 17).fill(i)'), 1, 'pi', 'memory');
        expect(await sh('{ echo yes | robonet plugin script --on box 2>&1 || true; } | grep -vx y')).toContain(
          'wrote more than 1',
        );
      })(),
    ]);
    await expectNobodyQuarantined(lan);
  });
});
