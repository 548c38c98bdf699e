import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';

test(
  'an identity that is recovered on another machine keeps its name until it leaves',
  { timeout: 120_000 },
  async () => {
    const mesh = await startAgents(['laptop', 'garage']);
    const spare = await startAgents(['shed']);
    onTestFinished(async () => {
      await Promise.all([mesh.stop(), spare.stop()]);
    });
    const [laptop, garage] = mesh.agents;
    const [shed] = spare.agents;
    const key = join(mesh.folder, 'key');
    const document = join(mesh.folder, 'document');
    await garage.robonet(['identity', 'export-next', key]);
    writeFileSync(document, (await laptop.robonet(['identity', 'document', 'garage'])).out);
    await shed.robonet(['leave']);
    const recover = (...more) =>
      shed.robonet(['identity', 'recover', '--next-key', key, '--identity', document, ...more]);
    const name = async () => (await shed.client.call('status', {})).self.name;

    expect((await recover('--dry-run')).out).toContain('recover the identity of garage (');
    expect(await name()).toBe('shed');
    expect((await recover()).out).toContain('Recovered the identity of garage (');
    expect((await shed.client.call('identity', {})).name).toBe('garage');
    await shed.stop();
    await shed.start();
    expect(await name()).toBe('garage');
    const left = await shed.robonet(['leave']);
    expect(left.code, left.err).toBe(0);
    await eventually(async () => expect((await shed.client.call('identity', {})).name).toBe('shed'));
  },
);
