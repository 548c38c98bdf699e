/** The change that undeletes a stored file or folder, or returns a file to an earlier version. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { asFolder, latestUnder } from './names.ts';
import { planning, requireCopy, transfer } from './transfer.ts';
import { transferOutcome, transferPlan } from './transfer-texts.ts';

export const restoreFiles = defineChange({
  name: 'objects.restore',
  summary: 'Undelete a stored file or folder, or return a file to an earlier version.',
  method: 'objects.restore',
  input: z
    .strictObject({
      name: z.string(),
      version: z.string().optional(),
      isRecursive: z.boolean().default(false),
      acceptRisk: z.boolean().default(false),
    })
    .refine(({ isRecursive, version }) => !isRecursive || version === undefined, 'a version belongs to one object'),
  isDirect: true,
  async plan({ isRecursive, ...input }, { api }) {
    const items = await itemsOf(api, input.name, isRecursive);
    const { done, failed } = await transfer(planning(), items, !isRecursive, async ({ name }) => {
      const { from } = await api.call('objects.restore', { ...input, name, dryRun: true });
      requireCopy(from);
      return from;
    });
    const restores = done.map(({ name, version }) => `restore version ${version} of ${name}`);
    const { steps, exitCode } = transferPlan(restores, 'restore', failed);
    // The objects are checked side by side, so the order of the steps varies.
    return { steps, comparedBy: steps.toSorted(), resolved: { exitCode } };
  },
  async run(_, context) {
    const { api } = context;
    const { isRecursive, ...input } = context.input;
    const items = await itemsOf(api, input.name, isRecursive);
    const report = await transfer(context, items, !isRecursive, async ({ name }) => {
      const { from, object } = await api.call('objects.restore', { ...input, name });
      return object ?? from;
    });
    return transferOutcome(report, 'restored');
  },
});

/** Returns the named object, or else a folder's deleted objects and the purged ones that have not been stored again. */
async function itemsOf(
  api: ApiCaller,
  typed: string,
  isRecursive: boolean,
): Promise<{ readonly name: string; readonly size: number }[]> {
  if (!isRecursive) return [{ name: typed, size: 0 }];
  const prefix = asFolder(typed);
  const latest = await latestUnder(api, prefix);
  const known = new Set(latest.map(({ name }) => name));
  const gone = latest.filter(({ deleted }) => deleted);
  for await (const { object } of api.stream('objects.purged', { prefix }))
    if (!known.has(object.name) && known.add(object.name)) gone.push(object);
  if (gone.length === 0) throw new Fault(errors.storedFileNotFound, `there are no deleted objects in "${typed}"`);
  return gone;
}
