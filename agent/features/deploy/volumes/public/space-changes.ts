/** The changes that limit or delete the data of volumes. */
import * as z from 'zod';
import { defineChange, methodChange, type Outcome } from '#agent/platform/changes/change.ts';
import { formatBytes } from '#core/terminal/size.ts';

const reason = z.string().optional();
const ONLY_A_BACKUP = 'Only a backup can bring that data back.';

export const setLimit = methodChange({
  method: 'volumes.set-limit',
  summary: 'Set the size limit of a volume.',
  steps: ({ description }) => [`${description}, after approval`],
  outcome: ({ service, description }, { bytes }) => ({
    message: bytes === null ? 'The limit is removed.' : `Its node will ${description}.`,
    result: { service, bytes },
  }),
});

export const removeVolumes = defineChange({
  name: 'volumes.remove',
  summary: 'Delete the volumes of a stopped service, one unused volume, or one snapshot.',
  method: 'volumes.remove',
  input: z.strictObject({ volume: z.string(), snapshot: z.string().optional(), reason }),
  async plan({ snapshot, ...input }, { api }) {
    const removal =
      snapshot === undefined
        ? await api.call('volumes.remove', { ...input, dryRun: true })
        : { volumes: [], ...(await api.call('volumes.remove-snapshot', { ...input, snapshot, dryRun: true })) };
    const { service, volumes, description = `the volumes of ${service}` } = removal;
    return {
      steps: [`delete ${description}, after approval`],
      warnings: [ONLY_A_BACKUP],
      resolved: { service, volumes, description },
    };
  },
  async run({ service, volumes, description }, { input: { snapshot, ...input }, callApproved }) {
    if (snapshot === undefined) await callApproved('volumes.remove', input);
    else await callApproved('volumes.remove-snapshot', { ...input, snapshot });
    return {
      message: `Removed ${description}. A node that is offline deletes its copy when it is back.`,
      result: { service, volumes, snapshot },
    };
  },
});

export const pruneSnapshots = defineChange({
  name: 'volumes.prune',
  summary: 'Free the space of deleted files, by deleting the snapshots that hold them.',
  method: 'volumes.prune',
  input: z.strictObject({
    volume: z.string(),
    path: z.string().optional().describe('a file to delete first'),
    reason,
  }),
  async plan({ volume, path }, { api }) {
    if (path !== undefined) {
      const { service } = await api.call('volumes.delete-file', { volume, path, dryRun: true });
      const step = `delete ${path} from ${volume}, and the snapshots of ${service} that hold most of that file`;
      return { steps: [step], warnings: [ONLY_A_BACKUP], resolved: { service, hasWork: true } };
    }
    const { service, description, bytes } = await api.call('volumes.prune', { volume, dryRun: true });
    if (description === null) {
      const warnings = ['There is no space to free, unless files were deleted since the last snapshot.'];
      return { steps: [], warnings, resolved: { service, hasWork: false } };
    }
    return {
      steps: [`delete ${description}, which hold about ${formatBytes(bytes)} of deleted or overwritten data`],
      warnings: [ONLY_A_BACKUP],
      comparedBy: description,
      resolved: { service, hasWork: true },
    };
  },
  async run({ service, hasWork }, { input: { volume, path, reason }, api, output, callApproved }) {
    // Nobody has confirmed an empty plan, so nothing may be deleted.
    if (!hasWork) return pruned({ service, path, bytes: 0 });
    let before: string | undefined;
    if (path !== undefined) {
      const { snapshot } = await api.call('volumes.delete-file', { volume, path });
      output.note(`Deleted ${path}.`);
      if (snapshot === null) return pruned({ service, path, bytes: 0 });
      before = snapshot;
    }
    const { bytes } = await callApproved('volumes.prune', { volume, before, reason });
    return pruned({ service, path, bytes });
  },
});

function pruned(result: { service: string; path: string | undefined; bytes: number }): Outcome<typeof result> {
  const { service, bytes } = result;
  const message =
    bytes > 0
      ? `Each node now deletes those snapshots, which frees about ${formatBytes(bytes)}.`
      : `No snapshot of ${service} needs to be deleted. See \`robonet volume snapshots ${service}\`.`;
  return { message, result };
}
