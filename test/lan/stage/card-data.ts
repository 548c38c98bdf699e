/** The app of app-data.ts, a global app and a confirmed card that has not started, in the commands of release 0.4. */
import { expect } from 'vitest';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { writeAppData } from './app-data.ts';
import { shellWithOwnClock as shell } from './clocks.ts';

const COMPOSE = `services:
  web:
    image: localhost/notes:1
    command: [sh, -c, 'echo $$TOKEN >/www/data/token; exec busybox httpd -f -p 8080 -h /www/data']
    restart: unless-stopped
    deploy: {mode: global}
    ports: ['8082:8080']
    environment: {TOKEN: '\${TOKEN}'}
    volumes: [data:/www/data, /usr:/usr:ro]
volumes:
  data:
`;

/** Returns the card's invitation. */
export async function writeCardData(host: Host): Promise<string> {
  await writeAppData(host);
  await host.writeFile('/root/meter/compose.yaml', COMPOSE);
  await shell(host, 'cd /root/meter; echo TOKEN=hunter3 >.env; robonet app up --yes');
  await shell(host, "robonet app exec meter web -- sh -c 'echo 42 >/www/data/reading; sync'");
  // As `provision image --personalise` does.
  const { token, tokenId } = JSON.parse(await shell(host, 'robonet invite --expires 7d --json'));
  await shell(host, `robonet node confirm --invitation ${tokenId}`);
  return token;
}

export async function expectGlobalApp(host: Host, file: 'token' | 'reading'): Promise<void> {
  const { value } = await waitFor(`the global app answers on ${host.name}`, { withinMs: 150_000, everyMs: 500 }, () =>
    host.check(['curl', '-fsS', '-m', '10', `http://${host.address}:8082/${file}`]),
  );
  expect(value.trim()).toBe({ token: 'hunter3', reading: '42' }[file]);
}
