/** The changes that restore, move or recover the data of volumes. */
import * as z from 'zod';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { describeMovedData, type Move } from './describe-move.ts';
import { describeSetAside } from './describe-restore.ts';
import { describeSnapshot } from './describe-snapshot.ts';
import { VOLUME_LIMITS } from './limits.ts';

const describeRestore = ({ service, snapshot }: OutputOf<Api['volumes.restore']>): string =>
  `the volumes of ${service} to ${describeSnapshot(snapshot)}`;

function describeDisplaced(snapshot: string | null): readonly string[] {
  if (snapshot === null) return [];
  const limit = `An app keeps ${VOLUME_LIMITS.markedSnapshots} snapshots that were taken on request`;
  return [`${limit}, so this one replaces ${describeSnapshot(snapshot)}.`];
}

export const takeSnapshot = methodChange({
  method: 'volumes.take-snapshot',
  summary: "Take a snapshot of a service's volumes now.",
  steps: ({ service }) => [`take a snapshot of the replicated volumes of ${service}`],
  warnings: ({ displaced }) => describeDisplaced(displaced),
  outcome: ({ service, displaced }) => ({
    message: `Took a snapshot of ${service}.`,
    details: describeDisplaced(displaced),
  }),
});

export const restoreVolumes = methodChange({
  method: 'volumes.restore',
  summary: "Return a service's volumes to a snapshot.",
  steps: (restored) => [
    `stop ${restored.service}, and restore ${describeRestore(restored)}`,
    `set aside ${describeSetAside(restored.service, restored.isAbandoned)}`,
  ],
  comparedBy: ({ service, snapshot, isAbandoned }) => [service, snapshot, isAbandoned],
  outcome(restored) {
    const { service, isAbandoned, undo } = restored;
    const message = `Restored ${describeRestore(restored)}.`;
    if (undo === null) return { message, result: restored };
    const details = [`Set aside ${describeSetAside(service, isAbandoned)}.`];
    const hints = [`To undo it, run \`robonet volume restore ${service} --snapshot ${undo}\`.`];
    return { message, details, hints, result: restored };
  },
});

function describeMove(move: Move): string {
  return `${move.service} and its volumes from ${move.from} to ${move.to}${describeMovedData(move)}`;
}

export const moveVolumes = methodChange({
  method: 'volumes.move',
  summary: 'Move a service and its volumes to another node.',
  steps: (move) => [move.from === move.to ? `leave ${move.service} on ${move.to}` : `move ${describeMove(move)}`],
  warnings: ({ warnings = [] }) => [...warnings],
  // The copy may become newer while the plan is read.
  comparedBy: ({ service, from, to, lostSince }) => [service, from, to, lostSince === null],
  outcome(move) {
    if (move.from === move.to) return { message: `The volumes of ${move.service} are already on ${move.to}.` };
    const hints = ['A service that ran is starting there now; `robonet service list` shows when it is healthy.'];
    return { message: `Moved ${describeMove(move)}.`, hints, result: move };
  },
});

type FoundVolumes = OutputOf<Api['volumes.recover']>[number];

const describeFound = ({ service, volumes, folder }: FoundVolumes): string =>
  `the volumes of ${service} (${volumes.join(', ')}) from ${folder}`;
const recoverable = (found: readonly FoundVolumes[]): string[] =>
  found.filter(({ skipped }) => skipped === null).map(describeFound);

/**
 * Returns a message for each service whose volumes were found but are not recovered. An older copy of volumes that are
 * recovered from another folder does not count.
 */
function omissionsOf(found: readonly FoundVolumes[]): string[] {
  const recovered = new Set(found.filter(({ skipped }) => skipped === null).map(({ service }) => service));
  return found.filter(({ service }) => !recovered.has(service)).map(leftOutText);
}

const leftOutText = (each: FoundVolumes): string => `Left out ${describeFound(each)}: ${each.skipped ?? ''}.`;

export const recoverVolumes = defineChange({
  name: 'volumes.recover',
  summary: "Bring back the volumes on a reinstalled node's old data disk.",
  method: 'volumes.recover',
  input: z.strictObject({ on: z.string().optional(), service: z.string().optional() }),
  async plan(input, { api }) {
    const found = await api.call('volumes.recover', { ...input, dryRun: true });
    const steps = recoverable(found).map((what) => `recover ${what}`);
    const skipped = omissionsOf(found);
    const leftOut = found.filter((each) => each.skipped !== null).map(leftOutText);
    const warnings = leftOut.filter((text) => !skipped.includes(text));
    if (input.service !== undefined && steps.length > 0)
      warnings.push(`Any present contents of the volumes of ${input.service} are set aside.`);
    return { steps, warnings, skipped, resolved: { skipped } };
  },
  async run(planned, { input, api, output }) {
    output.note('Copying the volumes. Their old folder stays.');
    const found = await api.call('volumes.recover', input);
    const skipped = omissionsOf(found).filter((text) => !planned.skipped.includes(text));
    return { message: `Recovered ${recoverable(found).join('; ') || 'nothing'}.`, skipped, result: { found } };
  },
});

export const dismissLosses = methodChange({
  method: 'volumes.dismiss',
  summary: 'Stop reporting the changes that failovers lost.',
  steps: ({ service }, { more = [] }) => [`stop reporting the changes that ${[service, ...more].join(', ')} lost`],
  outcome: ({ service }, { more = [] }) => ({
    message: `The changes that ${[service, ...more].join(', ')} lost are no longer reported.`,
    result: { service },
  }),
});
