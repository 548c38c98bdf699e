/** The buttons that continue a restore or bring back missing files, and what all buttons of restores share. */
import { type Button, changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Values } from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { planOnNode } from './follow-restore.ts';
import { describeRestore, type RestoreOperation, type RestoreSummary, subjectOf } from './restore.ts';
import { startRestore } from './restore-change.ts';

const FOLDED = /^Restore (?:operator|paired device|secret|image|alert) |stays as it is/;

export const WHOLE_MESH = 'Stored files return to the backup. Their present versions are kept.';
const MISSING_FILES = 'Files that have changed since stay as they are. Files that were deleted since come back.';

type FormatDate = (at: number) => string;

interface Job {
  readonly node: string;
  readonly id: string;
}

/** Returns the restore that a dialog has planned. Its token is the node and the plan's ID. */
export function jobOf(_: Values, token: string): Job {
  const [node = '', id = ''] = token.split(' ');
  return { node, id };
}

export function continueRestoreAction(
  api: ApiCaller,
  job: Job,
  formatDate: FormatDate = formatTimestamp,
  request?: RestoreOperation['request'],
): Action {
  return changeAction(api, startRestore, job, {
    ...restoreWording(formatDate),
    label: `Continue ${request === undefined ? 'the restore' : describeRestore(request)}`,
    submit: 'Continue',
    warnings: async () =>
      (await api.call('backups.restores', {})).filter(({ id }) => id === job.id).map((each) => effectOf(each.request)),
  });
}

/** Says what a restore does to the data that is newer than its backup. */
function effectOf(request: RestoreOperation['request']): string {
  const subject = subjectOf(request);
  if (subject === undefined) return request.missing === true ? MISSING_FILES : WHOLE_MESH;
  return `If ${request.as ?? subject} has written data since that backup, it is set aside.`;
}

export function restoreMissingAction(api: ApiCaller, from: string): Action {
  return changeAction(api, startRestore, jobOf, {
    ...restoreWording(formatTimestamp),
    label: 'Restore the missing files',
    submit: 'Restore',
    subject: from,
    warnings: [MISSING_FILES],
    async prepare() {
      const { node, id, summary } = await planOnNode(api, { request: { from, missing: true } });
      // An agent that does not know `missing` plans a whole restore.
      if (summary.order?.request.missing !== true)
        throw new Fault(
          ERROR_CODE.meshVersionTooOld,
          `the node that reads ${from} is too old to restore only the missing files`,
          {
            next: 'Update roboNet on that node.',
          },
        );
      return `${node} ${id}`;
    },
  });
}

export function restoreWording(
  formatDate: FormatDate,
): Pick<Button<Job, RestoreSummary, { at: number | null }>, 'show' | 'after'> {
  return {
    show: ({ details = [], resolved: { at } }) => ({
      steps: [
        `Use the backup of ${at === null ? 'an unknown date' : formatDate(at)}.`,
        ...details.filter((line) => !FOLDED.test(line)),
      ],
      details: details.filter((line) => FOLDED.test(line)),
    }),
    after({ message, details = [], hasFailed, result }) {
      const source = result?.at == null ? [] : [`It used the backup of ${formatDate(result.at)}.`];
      return {
        message: [message, ...source, ...details].join(' '),
        ...(hasFailed !== true && { link: { panel: 'apps' } }),
      };
    },
  };
}
