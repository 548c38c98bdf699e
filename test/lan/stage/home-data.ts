/** The app of app-data.ts in three versions, certificates, a paired device and a whole backup, in the commands of release 0.3. */
import { expect } from 'vitest';
import type { Page } from '#agent/features/interfaces/ui/panels/protocol.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { expectAppData, writeAppData } from './app-data.ts';
import { shellWithOwnClock as shell } from './clocks.ts';
import { pairDevice, postAsDevice } from './paired-device.ts';

/** What the owner has outside the mesh. */
interface HomeData {
  /** Each line of the project's files, after its file's name. */
  readonly source: string;
  readonly authority: string;
  /** Vouches only for the app's name. */
  readonly appCertificate: string;
  readonly deviceKey: string;
}

const PRINT_FILES = "grep -rn '' . | LC_ALL=C sort";

export async function writeHomeData(host: Host): Promise<HomeData> {
  // These commands have the real clock, so the backup's first generation is dated ahead of the agent's.
  await writeAppData(host);
  await shell(
    host,
    `cd /root/notes
echo second >site/file; echo TOKEN=hunter2 >.env; robonet app up --yes
echo bundle >site/file; echo TOKEN=hunter1 >.env; echo third >site/added; echo '# A comment' >>compose.yaml; robonet app up --yes
robonet kv put colour green; echo stored | robonet store put - note.txt`,
  );
  const source = await shell(host, `cd /root/notes; ${PRINT_FILES}`);
  const authority = await shell(host, 'robonet https local | tee /root/mesh.pem');
  const appCertificate = await shell(host, 'robonet name certificate notes --on attic');
  await shell(host, 'robonet ui enable');
  const deviceKey = await pairDevice(host);
  await shell(host, 'robonet store backup /root/backup --system-disk');
  return { source, authority, appCertificate, deviceKey };
}

export async function expectHomeData(host: Host, data: HomeData): Promise<void> {
  await host.writeFile('/root/mesh.pem', data.authority);
  await host.writeFile('/root/notes.pem', data.appCertificate);
  await expectAppData(host, 'later');
  expect(await shell(host, 'robonet kv get colour; robonet store get note.txt -')).toMatch(/^green\s*stored$/);
  expect(await shell(host, `robonet app export notes source >&2; cd source; ${PRINT_FILES}`)).toBe(data.source);
  await waitFor('the app has its certificate', { withinMs: 60_000, everyMs: 1_000 }, () =>
    shell(host, 'curl -fsS -m 10 --cacert /root/notes.pem https://notes.local/'),
  );

  const page = await postAsDevice<Page>(host, data.deviceKey, 'page', { panel: 'apps', item: 'notes' });
  expect(page.operator).toMatch(/phone.*manager/);
  expect(JSON.stringify(page.blocks)).toContain('"label":"Stop"');
}
