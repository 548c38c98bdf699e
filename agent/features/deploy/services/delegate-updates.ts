import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Parts } from './parts.ts';
import { existingVolumes, withoutSnapshots } from './deployment-data-effects.ts';

type Method = Api['services.delegate-updates'];

export async function delegateUpdates(
  { platform, records, permissions }: Parts,
  { name, isOff, reason, dryRun }: ParsedInputOf<Method>,
): Promise<OutputOf<Method>> {
  const self = platform.members.self();
  const warnings: string[] = [];
  await records.definitions.get(name);
  if (!isOff) {
    const { spec } = records.find(name).value;
    warnings.push(...withoutSnapshots(spec, await existingVolumes(platform, name, [spec])).map(({ text }) => text));
    warnings.push(
      `${self.name} will choose the new images without further approval. They get the data, grants and secrets of ${name}.`,
    );
  }
  const writes = permissions.delegations.assign(name, isOff ? undefined : self.aid);
  if (dryRun || writes.length === 0) return { request: null, warnings };
  const { request } = await platform.store.requestApproval(
    { writes },
    reason ?? `${isOff ? 'end' : 'allow'} unattended updates of ${name}`,
  );
  return { request, warnings };
}
