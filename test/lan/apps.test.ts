import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    restart: unless-stopped
    ports: ['8081:8080']
    volumes: [./site:/www:ro]
    depends_on: {db: {condition: service_healthy}}
  db:
    image: localhost/tiny:1
    restart: unless-stopped
    environment: {PASSWORD: '\${PASSWORD}'}
    volumes: [./rows:/www, cache:/cache]
    healthcheck: {test: 'wget -qO- http://127.0.0.1:8080/old', interval: 1s}
volumes:
  cache:
`;
const sh = async (script, stdin?) =>
  (
    await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', `mkdir -p /tmp/shop; cd /tmp/shop; ${script}`], {
      timeoutMs: 180_000,
      stdin,
    })
  ).trim();
const page = () => sh(`timeout 3 busybox wget -qO- http://${lan.host('a').address}:8081/`);

const lan = useLan(
  () => [
    { name: 'a', kind: 'full', programs: { robonet: robonetProgram() } },
    { name: 'box', programs: { robonet: robonetProgram() } },
  ],
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('box')]);
    await waitForMembers(lan.host('a'), ['a', 'box']);
    await sh('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'from the image' }));
    await sh(
      'cat > compose.yaml; mkdir site rows; echo one > site/index.html; echo kept > rows/old; echo PASSWORD=hunter1 > .env',
      COMPOSE,
    );
  },
);

test('a Compose file runs with its files, its data and its private values', async () => {
  expect(JSON.parse(await sh('robonet app config --json'))).toMatchObject({
    name: 'shop',
    services: { db: { environment: { PASSWORD: 'hunter1' } } },
  });
  expect(await sh('robonet app up --dry-run')).toContain('volume dir.rows: fill from ./rows');
  expect(await sh('robonet app list --json; robonet secret list --json; robonet volume list --json')).not.toContain(
    'shop',
  );

  expect(await sh('robonet app up --yes 2>&1')).not.toContain('hunter1');
  expect(await page()).toBe('one');
  expect(await sh('robonet app exec shop web -- wget -qO- http://db:8080/old')).toBe('kept');
  expect(await sh(`robonet app exec shop db -- sh -c 'test $PASSWORD = hunter1 && exit 7' || echo $?`)).toBe('7');
  expect(await sh('robonet app list --json')).not.toContain('hunter1');
  expect(JSON.parse(await sh('robonet secret list --json')).secrets).toMatchObject([{ nodes: ['a'] }]);
  expect(await sh('robonet app list --check')).toMatch(/shop +healthy +a +web .*8081:8080/);
  expect(await sh('robonet app up')).toContain('shop is up to date');
  expect(await sh('robonet app update')).toContain('shop is up to date');
  await waitFor('a log line', { withinMs: 10_000, everyMs: 500, evidence: lan.evidence }, async () =>
    (await sh('robonet app logs shop db')).includes(' db | '),
  );
});

test('a rollback returns the files and the private values, and keeps the data', async () => {
  await sh(
    `echo new | robonet app exec -i shop db -- sh -c 'cat > /www/new'; echo two > site/index.html; echo PASSWORD=hunter2 > .env`,
  );
  expect(await sh('robonet app up --yes')).toMatch(/~ mount \/www: copied files[^]*private values: changed/);
  expect(await page()).toBe('two');
  await sh('robonet app rollback --yes');
  expect(await page()).toBe('one');
  expect(await sh(`robonet app exec shop db -- sh -c 'test $PASSWORD = hunter1 && cat /www/new'`)).toBe('new');
  for (const container of ['web', 'db']) {
    await sh(`robonet app restart shop ${container}`);
    const { services } = JSON.parse(await sh('robonet service list shop --json'));
    expect(services[0].replicas).toMatchObject([{ state: 'healthy', failures: 0 }]);
  }
});

test('a member without a key reaches neither the values nor the data, and cannot replace or remove the app', async () => {
  const onBox = (script, stdin?) =>
    lan.host('box').check(['bash', '-c', `cd /tmp; ${script} 2>&1 || echo "exit $?"`], { timeoutMs: 60_000, stdin });
  await sh('robonet node verify box');
  for (const command of ['app exec shop db -- env', 'volume export shop/dir.rows rows.tar']) {
    const asking = onBox(`robonet ${command}`);
    await sh(`until id=$(robonet requests | grep -oE '^[0-9a-f]{8}'); do sleep 1; done; robonet deny $id --reason no`);
    expect(await asking).toMatch(/you need an approval[^]*denied by [^]*exit \d+/);
  }
  expect(await onBox('robonet volume export shop/dir.rows rows.tar --dry-run')).toMatch(/shop is protected[^]*exit 77/);
  expect(await onBox('robonet app down shop --dry-run')).toContain('after approval');
  expect(await onBox('robonet app restart shop --dry-run')).toContain('after approval');
  // `a` is the only voter, and so its own quorum.
  expect(await sh('HOME=/tmp/nobody robonet app exec shop db -- cat /www/old')).toBe('kept');

  const replacement = await tinyImage({ name: 'localhost/tiny:1', text: 'replaced' });
  expect(await onBox('robonet image push -', replacement)).toMatch(/shop is protected[^]*exit 77/);
});

test('the data outlives the app, and an apply file brings it back', async () => {
  expect(await sh('robonet app down')).toContain('Its volumes stay');
  await expect(page()).rejects.toThrow();
  await sh(`printf 'apps:\\n  shop: {file: compose.yaml}\\n' > mesh.yaml; robonet apply mesh.yaml --yes`);
  expect(await sh('robonet app exec shop db -- cat /www/old /www/new')).toBe('kept\nnew');
  expect(await sh('robonet apply mesh.yaml --prune --dry-run')).toBe('nothing to do');
  await expectNobodyQuarantined(lan);
});
