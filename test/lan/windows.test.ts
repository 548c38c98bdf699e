/** The npm package's commands on Node for Windows, under Wine, which has no tar, ssh or shell of Linux. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { writePrograms } from '#scripts/packages/npm-programs.ts';
import { labPasswords, wineTree } from './lab/base-tree.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { DIST } from './stage/programs.ts';
import { shellOn } from './stage/recorded-app.ts';
import { windowsNode } from './stage/windows-node.ts';

const COMPOSE = String.raw`services:
  web:
    image: localhost/tiny:1
    user: '1000'
    restart: unless-stopped
    ports: ['8081:8080']
    environment: {PASSWORD: $PASSWORD}
    volumes: [./data:/data, .\config:/config, ./site:/www:ro]
`.replaceAll('\n', '\r\n');
const DRIVE = '/root/.wine/drive_c';
// Without these overrides, Wine would download Mono and Gecko. Node takes only files, not Linux's pipes, as its streams.
const PRELUDE = String.raw`export WINEDEBUG=-all WINEDLLOVERRIDES='mscoree=;mshtml=' LANG=C.UTF-8
run() { local code=0; wine /usr/local/bin/node.exe "$@" </dev/null >/tmp/out 2>/tmp/err || code=$?; cat /tmp/err >&2; cat /tmp/out; return $code; }
robonet() { run 'C:\npm\robonet' "$@"; }
provision() { run 'C:\npm\provision' "$@"; }
`;
const LOGIN = String.raw`--accept-new --yes --password-file 'C:\password.txt'`;

describe.runIf(process.arch === 'x64')('on Windows', { timeout: 600_000 }, async () => {
  const laptop = {
    name: 'laptop',
    maker: 'dell',
    base: await wineTree(),
    programs: { 'node.exe': await windowsNode() },
  };
  const sh = (script, stdin?) => shellOn(lan.host('laptop'), `${PRELUDE}cd '${DRIVE}/My Apps/shop'; ${script}`, stdin);
  const lan = useLan(
    () => [laptop, { name: 'attic', kind: 'full' }, { name: 'shed' }],
    async () => {
      const host = lan.host('laptop');
      await shellOn(
        host,
        `${PRELUDE}mkdir /root/.wine; { wineserver -p; wineboot --init; } </dev/null >/dev/null 2>&1`,
      );
      for (const folder of ['npm', 'My Apps/shop']) await mkdir(host.path(join(DRIVE, folder)), { recursive: true });
      await writePrograms(join(import.meta.dirname, '../..'), DIST, host.path(join(DRIVE, 'npm')));
      await sh(`cat >${DRIVE}/password.txt`, `${labPasswords.pi}\r\n`);
    },
  );

  test('a scan finds the machines', async () => {
    const found = await sh('provision --scan --json');
    for (const name of ['attic', 'shed']) expect(found).toContain(lan.host(name).address);
  });

  test('provision founds a mesh, and adds a node through the saved context', async () => {
    await sh(`provision --found home pi@${lan.host('attic').address} ${LOGIN}`);
    await sh(`provision pi@${lan.host('shed').address} ${LOGIN}`);
    expect(await sh('robonet nodes')).toMatch(/^shed .* online/m);
  });

  test('app up deploys a project with its folders and its password', async () => {
    await sh('cat >../image.tar', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    await sh(String.raw`robonet image push '..\image.tar'`);
    await sh(
      'cat >compose.yaml; mkdir -p config/app site; echo on >config/app/mode; echo hello >site/index.html',
      COMPOSE,
    );
    await sh(String.raw`printf 'PASSWORD=hunter1\r\n' >.env; robonet app up --yes`);
    expect(await shellOn(lan.host('attic'), `curl -fs http://${lan.host('attic').address}:8081/`)).toBe('hello');
    const script = 'touch /data/new /config/app/new && test $PASSWORD = hunter1 && cat /config/app/mode';
    expect(await sh(`robonet app exec shop web -- sh -c '${script}'`)).toBe('on');
    expect(await sh(String.raw`robonet app up 'c:\My Apps\shop'`)).toContain('shop is up to date');
  });

  test.each([
    String.raw`app cp shop web:/config/app 'C:\My Apps\copied'; cat ../copied/mode`,
    String.raw`volume get shop/dir.config app '..\got'; cat ../got/mode`,
    String.raw`app export shop '..\exported'; cat ../exported/config/app/mode`,
  ])('robonet %s', async (script) => {
    expect(await sh(`robonet ${script}`)).toMatch(/\non$/);
  });
});
