/** Each model of a popular app shows the same page under its name as on its port under Docker, after as many starts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { dockerTree } from '../lab/base-tree.ts';
import { waitFor } from '../lab/wait-for.ts';
import { useLan } from '../stage/lan.ts';
import { found } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { APPS, composeOf, modelImage } from './popular-apps.ts';

const base = await dockerTree();
const sh = (host, script, stdin?) => lan.host(host).check(['sh', '-ec', script], { stdin, timeoutMs: 300_000 });

const lan = useLan(
  () => [
    { name: 'docker', kind: 'full', base },
    { name: 'pi', kind: 'full', programs: { robonet: robonetProgram() } },
  ],
  async () => {
    const image = await modelImage();
    // Docker would otherwise forward unknown names to public servers.
    await sh(
      'docker',
      `echo nameserver ${lan.host('docker').address} >/etc/resolv.conf; systemctl start docker; docker load`,
      image,
    );
    await found(lan.host('pi'));
    await sh('pi', 'mkdir /srv/html; robonet image push -', image);
  },
);

async function observe(name, app, { host, up, down, request }) {
  const pages = [];
  const get = () => sh('docker', `curl -ksS -m 9 ${request}`);
  for (const version of app.migrates ? [1, 2] : [1]) {
    await sh(host, `mkdir -p /srv/${name}; cd /srv/${name}; cat >compose.yaml; ${up}`, composeOf(app, version));
    await waitFor(`${name} on ${host}`, { withinMs: 90_000, everyMs: 1_000 }, async () => {
      expect(await get()).toContain(`version ${version}`);
      return true;
    });
    await sleep(1_000 * (app.waitS ?? 0));
    pages.push(await get());
  }
  await sh(host, `cd /srv/${name}; ${down}`);
  return pages;
}

test.concurrent.each(Object.entries(APPS))(
  '%s',
  async (name, app) => {
    const request = `-H 'Host: ${name}.local' ${lan.host('pi').address}`;
    const [docker, ours] = await Promise.all([
      observe(name, app, {
        host: 'docker',
        up: 'docker compose up --detach',
        down: 'docker compose down',
        request: app.url,
      }),
      observe(name, app, {
        host: 'pi',
        up: 'robonet app up --yes',
        down: `robonet app down ${name} --yes`,
        request,
      }),
    ]);
    expect(ours).toEqual(docker);
  },
  600_000,
);
