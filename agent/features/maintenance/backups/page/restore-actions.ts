/** The buttons that restore a mesh, or one app with its settings. A node runs the restore, and the page signs. */
import { type Button, changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { Action, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { planOnNode } from '../public/follow-restore.ts';
import { describeRestore, type RestoreOperation, type RestoreSummary } from '../public/restore.ts';
import { startRestore } from '../public/restore-change.ts';
import { targetFields, targetOf } from './target-form.ts';

const FOLDED = /^Restore (?:operator|paired device|secret|image|alert) |stays as it is/;

interface Job {
  readonly node: string;
  readonly id: string;
}

export function restoreMeshAction(page: PanelRequest): Action {
  const { api } = page;
  const jobOf = (_: Values, token: string): Job => {
    const [node = '', id = ''] = token.split(' ');
    return { node, id };
  };
  return changeAction(api, startRestore, jobOf, {
    ...wording(page),
    label: 'Restore a mesh',
    submit: 'Restore',
    confirm: 'Switch off what is left of a lost mesh first.',
    form: async () => [
      ...(await targetFields(api, true)),
      { name: 'key', label: 'Recovery key', kind: 'file' },
      { name: 'app', label: 'Only this app', optional: true, advanced: true },
    ],
    async prepare(values) {
      const { path: from, node: host, credentials } = targetOf(values);
      // Only the node that a request comes through accepts its credentials.
      const runner = credentials ? (await api.call('status', {})).self.aid : host;
      const key = `${values['key']}\n${credentials ? `# target ${from}: ${JSON.stringify(credentials)}` : ''}`;
      const request = { from, app: values['app']?.trim() || undefined, replace: true };
      const { node, id } = await planOnNode(api, { node: runner, request, key });
      return `${node} ${id}`;
    },
    warnings: ({ app = '' }) => Promise.resolve(app.trim() === '' ? [WHOLE_MESH] : []),
  });
}

const WHOLE_MESH = 'Stored files return to the backup. Their present versions are kept.';

export function resumeAction(page: PanelRequest, { node, id, request }: RestoreOperation): Action {
  const warnings = (request.app ?? request.volume) === undefined ? [WHOLE_MESH] : [];
  const label = `Continue ${describeRestore(request)}`;
  return changeAction(page.api, startRestore, { node, id }, { ...wording(page), label, submit: 'Continue', warnings });
}

function wording({
  formatDate,
}: PanelRequest): Pick<Button<Job, RestoreSummary, { at: number | null }>, 'show' | 'after'> {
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
