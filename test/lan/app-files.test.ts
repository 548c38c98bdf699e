import { expect, test } from 'vitest';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    stop_grace_period: 1s
    volumes: [./config:/config, ./config/site:/www]
`;
const sh = async (script, stdin?) =>
  (
    await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', `mkdir -p /root/home; cd /root/home; ${script}`], {
      timeoutMs: 180_000,
      stdin,
    })
  ).trim();
const inApp = (script) => sh(`robonet app exec home web -- sh -ec '${script}' | xargs`);

const lan = useLan(
  () => [{ name: 'a', kind: 'full', programs: { robonet: robonetProgram() } }],
  async () => {
    await found(lan.host('a'));
    await sh(
      'robonet image push -',
      await tinyImage({ name: 'localhost/tiny:1', text: 'from the image', applets: ['mv'] }),
    );
    await sh(
      'cat > compose.yaml; mkdir -p config/site; echo first > config/settings; chown 1000 config/settings; robonet app up',
      COMPOSE,
    );
  },
);

test("an edit arrives beside the app's own files, and nested mounts are one tree", async () => {
  await inApp('echo kept > /www/page');
  expect(await sh('echo second > config/settings; robonet app up')).toContain('send ./config/settings');
  expect(await inApp('cat /config/settings /config/site/page; ls -ln /config/settings')).toMatch(
    /^second kept \S+ 1 1000 /,
  );
});

test('`app cp` copies files and folders both ways, and settles a conflict', async () => {
  await inApp('echo theirs > /config/settings');
  expect(await sh('echo mine > config/settings; ! robonet app up 2>&1')).toMatch(/yours: mine\s+the app's: theirs/);
  expect(await sh('robonet app cp home web:/config /root/copy >&2; cat /root/copy/{settings,site/page}')).toBe(
    'theirs\nkept',
  );
  await sh(
    'robonet app cp home config/settings web:/config; robonet app cp home /root/copy web:/www/new; robonet app up --dry-run',
  );
  expect(await inApp('cat /config/settings /config/site/new/site/page')).toBe('mine kept');
  expect(await sh('robonet app cp home web:/config/settings /root/one >&2; cat /root/one')).toBe('mine');
  expect(await sh('! robonet app cp home web:/missing . 2>&1')).toContain('RN-APP-003');
});

test('a file that the owner removes is deleted, after a question', async () => {
  await sh('echo x > config/extra; robonet app up; rm config/extra');
  expect(await sh('! robonet app up 2>&1 </dev/null')).toContain('About to delete');
  expect(await inApp('ls /config')).toBe('extra settings site');
  expect(await sh('robonet app up --yes')).toContain('delete ./config/extra');
  expect(await inApp('ls /config')).toBe('settings site');
});

test('a stopped app stays listed, and starts with its data', async () => {
  expect(await sh('robonet app stop; robonet app list')).toMatch(/home +stopped/);
  await sh('robonet app start');
  expect(await inApp('cat /www/page')).toBe('kept');
});

test('a link in the place of a nested folder is not mounted', async () => {
  await inApp('mv /config/site /config/old; ln -s /root/home /config/site');
  expect(await sh('! robonet app restart home web 2>&1')).toContain('not a plain folder');
  await sh('robonet app down; ! grep robonet-subpaths /proc/mounts');
});
