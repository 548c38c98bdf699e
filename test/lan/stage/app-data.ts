/** An app with a volume, a pushed image, a private value, a name and a backup, in the commands of release 0.2. */
import { expect } from 'vitest';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { imageWithoutPrograms } from './container-image.ts';
import { shell } from './plugins.ts';

const COMPOSE = `services:
  web:
    image: localhost/notes:1
    command: [/usr/local/bin/busybox, httpd, -f, -p, '8080', -h, /www]
    restart: unless-stopped
    ports: ['8081:8080']
    environment: {TOKEN: '\${TOKEN}'}
    volumes: [data:/www/data, ./site:/www/site:ro, /usr:/usr:ro]
volumes:
  data:
`;
const EXEC = 'robonet app exec notes web -- sh -c';

export async function writeAppData(host: Host): Promise<void> {
  const stdin = await imageWithoutPrograms({ name: 'localhost/notes:1', text: 'image' });
  await host.check(['robonet', 'image', 'push', '-'], { stdin, timeoutMs: 120_000 });
  await shell(host, 'mkdir -p /root/notes/site; cd /root/notes; echo bundle >site/file; echo TOKEN=hunter1 >.env');
  await host.writeFile('/root/notes/compose.yaml', COMPOSE);
  await shell(host, 'cd /root/notes; robonet app up --yes');
  await shell(host, `${EXEC} 'echo earlier >/www/data/file'`);
  await shell(host, 'robonet store backup /root/backup --system-disk');
  await shell(host, `${EXEC} 'echo later >/www/data/file; sync'`);
}

export async function expectAppData(host: Host, inVolume: 'earlier' | 'later'): Promise<void> {
  const { value } = await waitFor('the app answers at its name', { withinMs: 120_000, everyMs: 500 }, () =>
    host.check(['curl', '-fsS', '--fail-early', '-m', '10', 'http://notes.local/{,site/file,data/file}']),
  );
  expect(value.trim().split('\n')).toEqual(['image', 'bundle', inVolume]);
  expect(await shell(host, `${EXEC} 'echo $TOKEN'`)).toContain('hunter1');
}
