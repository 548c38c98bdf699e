/** The Compose app of the mishap suite: a container with a name that appends records to a replicated volume. */
import { expect } from 'vitest';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { type FeatureUse, robonet, sh } from './mesh.ts';

const COMPOSE = `name: notes
services:
  web:
    image: localhost/tiny:1
    restart: unless-stopped
    ports: ['8081:8080']
    volumes: [data:/data, ./site:/www:ro]
volumes:
  data:
`;
const SCRIPT = `#!/bin/sh
[ -z "$QUERY_STRING" ] || echo "$QUERY_STRING" >>/data/notes
printf 'Content-Type: text/plain\\r\\n\\r\\n'
cat /data/notes
`;
const COPIED_WITHIN_MS = 20_000;

async function request(host: Host, query: string): Promise<string> {
  const path = `/cgi-bin/notes${query}`;
  if (host.name !== 'laptop') return sh(host, `curl -sS --fail-with-body -m 20 'http://notes.local${path}'`);
  // The laptop has no mDNS resolver, so it asks a Pi's proxy for the name.
  const { nodes } = JSON.parse(await robonet(host, 'nodes --json'));
  const address = nodes
    .find(({ self, liveness }: NodeView) => !self && liveness === 'up')
    ?.address?.replace(/:\d+$/, '');
  return sh(host, `timeout 20 busybox wget -qO- --header 'Host: notes.local' 'http://${address}${path}'`);
}

export const APP_USE: FeatureUse = {
  name: 'apps',
  setUp: async ({ laptop }) => {
    await laptop.check(['robonet', 'image', 'push', '-'], {
      stdin: await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }),
      timeoutMs: 120_000,
    });
    await sh(laptop, 'mkdir -p site/cgi-bin');
    await laptop.writeFile('/srv/compose.yaml', COMPOSE);
    await laptop.writeFile('/srv/site/cgi-bin/notes', SCRIPT);
    await sh(laptop, 'chmod +x site/cgi-bin/notes; robonet app up --yes', 240_000);
  },
  // The app does not sync, so a record counts as acknowledged once both standbys have it.
  use: async (host, tag) => {
    expect(await request(host, `?${tag}`)).toContain(tag);
    const writtenAt = performance.now();
    await waitFor('the standbys have the record', { withinMs: COPIED_WITHIN_MS, everyMs: 500 }, async () => {
      const waitedMs = performance.now() - writtenAt;
      const [{ copies }] = JSON.parse(await robonet(host, 'volume show notes --json')).volumes;
      return (
        copies.length === 2 && copies.every(({ ageMs }: { ageMs: number | null }) => (ageMs ?? Infinity) < waitedMs)
      );
    });
  },
  read: async (host, tags) => expect((await request(host, '')).split('\n')).toEqual(expect.arrayContaining([...tags])),
};
