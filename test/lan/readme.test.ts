/** The README's session on blank Pis. test/bin/npm-install.long.test.ts has its first line. */
import { cpSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { baseTree } from './lab/base-tree.ts';
import { debianImages } from './lab/debian-images.ts';
import { useLan } from './stage/lan.ts';
import { podmanPackages } from './stage/podman-packages.ts';
import { laptopPrograms } from './stage/programs.ts';

const images = await debianImages();
const base = await baseTree();
const alterations = [await podmanPackages()];
const [, init, scan, copy, passwords, up, ...others] = readFileSync('README.md', 'utf8').match(/(?<=^\$ ).*/gm);
const PIS = ['pi-kitchen', 'pi-attic', 'pi-shed'];

const lan = useLan(() => [
  { name: 'laptop', kind: 'booted', ownsKey: 'admin', programs: { ...laptopPrograms(), busybox: '/bin/busybox' } },
  ...PIS.map((name) => ({ name, kind: 'full', base, maker: 'raspberry-pi-4', alterations })),
]);
const asAdmin = (argv, stdin) => lan.host('laptop').check(argv, { user: 'admin', stdin, timeoutMs: 600_000 });
const type = (...lines) => asAdmin(['bash', '-c', ['exec 2>&1', 'cd /srv', ...lines].join(' && ')]);

test("the README's commands make a mesh that serves the example app", async () => {
  expect(others).toEqual([]);
  cpSync('docs/examples', lan.host('laptop').path('/srv/manual/docs/examples'), { recursive: true });
  expect(await type(init)).toContain('Created the mesh home.');
  // The added flags answer what a terminal is asked.
  const hosts = await type(`${scan} --user admin --accept-new --yes`);
  for (const name of PIS) expect(hosts).toMatch(new RegExp(`${name} .*joined`));

  // The virtual LAN has no internet, so the images come from the mesh.
  const push = (archive, name) => asAdmin(['robonet', 'image', 'push', '-', name], readFileSync(archive));
  await push(images.postgres, 'localhost/library/postgres:17-alpine');
  await push(images.miniflux, 'localhost/miniflux/miniflux:latest');
  const deployed = await type(copy, passwords, 'echo REGISTRY=localhost >>.env', `${up} --yes`);
  expect(deployed).toMatch(/feeds: 1 of 1 replicas healthy on pi-[^]*http:\/\/feeds\.local/);
  expect(deployed).not.toContain('changeme');
  const [address] = (await type('getent ahostsv4 feeds.local')).split(' ');
  const account = await type(`busybox wget -qO- --header 'Host: feeds.local' http://admin:changeme2@${address}/v1/me`);
  expect(account).toContain('"username":"admin"');
}, 1_200_000);
