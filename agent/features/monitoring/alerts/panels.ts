/** Alert receivers on the web page. The buttons edit the stored rules file, so its other lines stay. */
import { isSeq, parseDocument } from 'yaml';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, ActionResult, Block, Panel, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { awaitDeliveries, sendTest, settingsIn, TEST_MESSAGE, type TestResult } from './client-actions.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { applyRules } from './public/changes.ts';
import type { AlertSettings } from './records.ts';

const FILE = 'alerts.yaml';
const SERVICES = ['ntfy', 'Discord', 'Slack', 'Gotify', 'Webhook'];

export const panels: readonly Panel[] = [{ id: 'receivers', title: 'Alert receivers', load, checklist: summary }];

async function load(request: PanelRequest): Promise<readonly Block[]> {
  const { api } = request;
  const { receivers, suspended } = await api.call('alerts.rules', {});
  // Like adding one, removing a receiver would resume the suspended others.
  const rows = receivers.map((name) => ({
    cells: [name],
    actions: suspended === undefined ? [removeAction(api, name, receivers)] : [],
  }));
  const table: Block = { kind: 'table', title: 'Receivers', columns: ['Receiver'], rows, empty: '' };
  return [...(await summary(request)), ...(rows.length === 0 ? [] : [table])];
}

/** `names` are those of all receivers, in the order of the file. */
function removeAction(api: ApiCaller, name: string, names: readonly string[]): Action {
  const withoutReceiver = async (): Promise<{ settings: AlertSettings }> => {
    const document = parseDocument((await api.call('alerts.source', {})).source);
    if (isSeq(document.get('receivers'))) document.deleteIn(['receivers', names.indexOf(name)]);
    return { settings: await settingsIn(api, FILE, document.toString()) };
  };
  return changeAction(api, applyRules, withoutReceiver, {
    label: 'Remove',
    subject: name,
    state: names,
    danger: true,
    show: ({ resolved }) => ({
      steps: [`Remove the receiver ${name}.`, `Alerts then go to ${resolved.receivers.join(', ') || 'nobody'}.`],
    }),
    warnings: names.length === 1 ? ['It is the only receiver, so nobody will hear of a failure.'] : [],
    after: () => ({ message: `The receiver ${name} is removed.` }),
  });
}

async function summary({ api }: PanelRequest): Promise<readonly Block[]> {
  const { receivers, suspended } = await api.call('alerts.rules', {});
  const read = async (): Promise<string> => (await api.call('alerts.source', {})).source;
  const rulesIn = async (text: string): Promise<{ settings: AlertSettings }> => ({
    settings: await settingsIn(api, FILE, text),
  });
  const withReceiver = async ({ kind = '', url = '' }: Values): Promise<{ settings: AlertSettings }> => {
    const document = parseDocument(await read());
    if (!isSeq(document.get('receivers'))) document.set('receivers', document.createNode([]));
    document.addIn(['receivers'], { [kind]: url.trim() });
    return rulesIn(document.toString());
  };
  const add = changeAction(api, applyRules, withReceiver, {
    label: 'Add a receiver',
    submit: 'Add and test',
    fields: [
      { name: 'kind', label: 'Service', choices: SERVICES.map((label) => ({ value: label.toLowerCase(), label })) },
      { name: 'url', label: 'Address', hint: 'Such as https://ntfy.sh/a-long-topic. Every node can read it.' },
    ],
    after: async () => describeTest(await sendTest(api)),
  });
  const edit = changeAction(api, applyRules, (values) => rulesIn(values[FILE] ?? ''), {
    label: 'Edit',
    submit: 'Apply',
    form: async () => [{ name: FILE, label: FILE, kind: 'code', value: await read() }],
    after: () => ({ message: 'The receivers and rules are saved.' }),
  });
  const send: Action = {
    label: 'Send a test message',
    method: 'alerts.notify',
    input: TEST_MESSAGE,
    describe: async (sent) => describeTest(await awaitDeliveries(api, sent)),
  };
  const { problems } = await api.call('status', {});
  const isFailing = problems.some(({ code }) => code === 'ALERT_UNDELIVERED');
  const fault = suspended ?? (isFailing ? `${receivers.join(', ')}: a message was not delivered` : undefined);
  const lack = receivers.length === 0 ? 'None yet, so nobody hears of a failure' : fault;
  const state = {
    text: lack ?? receivers.join(', '),
    tone: lack === undefined ? 'good' : 'warning',
    link: { panel: 'receivers' },
  } as const;
  // Offer no Add while delivery is suspended, because adding a receiver would silently resume the suspended receivers
  // too.
  const actions = [...(suspended === undefined ? [add] : []), ...(receivers.length === 0 ? [] : [send, edit])];
  return [{ kind: 'details', title: 'Alerts', entries: [['Receivers', state]], actions }];
}

function describeTest({ receivers, pending }: TestResult): ActionResult {
  const failures = pending.map(({ receiver, error }) => `${receiver}: ${error ?? 'no answer yet'}`);
  const reached = `The test message reached ${receivers.length - pending.length} of ${receivers.length} receivers.`;
  if (receivers.length === 0)
    return { message: 'Nothing was sent: alerts are silenced or suspended.', tone: 'warning' };
  if (failures.length > 0)
    return {
      message: `${reached} ${failures.join('; ')}. Correct that with Edit, or remove it under Alert receivers.`,
      tone: 'warning',
    };
  return { message: 'The test message was delivered. Check that you have it.' };
}
