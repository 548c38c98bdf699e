/** The failures that the features record outside the timeline. Starts no feature that the mesh does not use. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import type { Period } from '#agent/platform/contract/vocabulary.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';

/** How long a node may take to list its systemd units. */
const UNITS_MS = 8 * SECOND;

export async function readFailures(
  period: Period,
  features: readonly Feature[],
  api: ApiCaller,
): Promise<readonly string[]> {
  const used = await api.call('status.features', {});
  const ofFeatures = features
    .filter(({ name }) => used.includes(name))
    .map(({ name, vocabulary }) =>
      orUnknown(name, async () => (await vocabulary?.())?.vocabulary.failures?.(period, api)),
    );
  return (await Promise.all([...ofFeatures, orUnknown('systemd units', () => failedUnits(period, api))])).flat();
}

async function orUnknown(
  source: string,
  read: () => Promise<readonly string[] | undefined>,
): Promise<readonly string[]> {
  try {
    return (await read()) ?? [];
  } catch (error) {
    if (isFault(error)) return [`The state of the ${source} is unknown: ${error.message}.`];
    throw error;
  }
}

async function failedUnits({ nodes }: Period, api: ApiCaller): Promise<readonly string[]> {
  const outcomes = await api.call('ask', { question: 'services', needs: '', on: [], deadlineMs: UNITS_MS });
  const failed = outcomes
    .filter(({ name }) => nodes?.includes(name) ?? true)
    .flatMap((one) =>
      one.kind === 'answered'
        ? one.rows.filter(({ state }) => state === 'failed').map(({ service }) => `${String(service)} on ${one.name}`)
        : [],
    );
  return failed.length === 0 ? [] : [`Failed now: ${listOf(failed)}.`];
}
