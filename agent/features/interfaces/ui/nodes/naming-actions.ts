/** The buttons that rename and label nodes, and set their class. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { type Result, resultLines } from '#agent/features/cluster/config/public/await-change.ts';
import { changeSettings } from '#agent/features/cluster/config/public/changes.ts';
import type { ChangeInput } from '#agent/features/cluster/config/public/schemas.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Values } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Chosen, chosenNodes, chosenReferences, isOnline, namesOf } from '../panels/chosen-nodes.ts';

export function renameAction(api: ApiCaller, node: NodeView): Action {
  const inputOf = ({ name = '' }: Values): ChangeInput => ({
    edits: [{ node: node.aid, key: 'name', value: name.trim().replace(/\s+/g, '-') }],
  });
  return changeAction(api, changeSettings, inputOf, {
    label: 'Rename',
    subject: node.aid,
    fields: [{ name: 'name', label: 'New name', value: node.name }],
    warnings: [
      'Its data and address stay as they are, and whatever names it follows the new name.',
      ...delayWarnings([node]),
    ],
    after(outcome) {
      const name = String(outcome.result?.change?.edits[0]?.to);
      return { message: savedText(outcome, `${node.name} is being renamed to ${name}.`), link: { panel: 'nodes' } };
    },
  });
}

export function labelAction(api: ApiCaller, chosen: Chosen): Action {
  const inputOf = (values: Values): ChangeInput => {
    // The list shows a label as room=attic, so people also type it that way.
    const [key = '', joined = ''] = (values['key'] ?? '').split('=').map((part) => part.trim());
    const text = values['text']?.trim() || joined;
    const edit = { key: `labels.${key}`, ...(text ? { text } : { value: null }) };
    return { edits: chosenReferences(chosen, values).map((node) => ({ node, ...edit })) };
  };
  return changeAction(api, changeSettings, inputOf, {
    label: 'Set a label',
    submit: 'Save',
    subject: String(chosen),
    fields: [
      { name: 'key', label: 'Label', hint: 'Such as room or site.' },
      { name: 'text', label: 'Value', optional: true, value: '', hint: 'Such as attic. Empty removes the label.' },
    ],
    warnings: async (values) => delayWarnings(chosenNodes(await api.call('status', {}), chosen, values)),
    after: (outcome) => ({ message: savedText(outcome, 'The change of labels is saved.') }),
  });
}

const CLASS_EFFECTS: Readonly<Record<string, string>> = {
  server: 'A server may vote, keep copies and run any app. You are alerted when it is offline.',
  edge: 'An edge node gets only the apps that are meant for it. You are alerted when it stays offline for longer than its expected absence.',
  laptop: 'You are not alerted when a laptop is offline.',
  auto: 'It counts as a laptop if its hardware is one, and otherwise as a server.',
};

export function classAction(api: ApiCaller, chosen: Chosen): Action {
  const inputOf = (values: Values): ChangeInput => ({
    edits: chosenReferences(chosen, values).map((node) => ({ node, key: 'class', text: values['class'] ?? '' })),
  });
  const choices = [
    { value: 'edge', label: 'Edge: a robot, kiosk or sensor box' },
    { value: 'server', label: 'Server: always on' },
    { value: 'laptop', label: 'Laptop' },
    { value: 'auto', label: 'Detect it' },
  ];
  return changeAction(api, changeSettings, inputOf, {
    label: 'Set the class',
    submit: 'Save',
    subject: String(chosen),
    fields: [{ name: 'class', label: 'Class', value: 'edge', choices }],
    warnings: async (values) => [
      CLASS_EFFECTS[values['class'] ?? ''] ?? '',
      ...delayWarnings(chosenNodes(await api.call('status', {}), chosen, values)),
    ],
    after: (outcome) => ({ message: savedText(outcome, 'The class is saved.') }),
  });
}

/** Adds to `saved` which nodes have the change, and any conflict with a node's own file. */
function savedText({ result }: Outcome<Result>, saved: string): string {
  const lines = result === undefined ? [] : resultLines(result);
  return (result?.change == null ? lines : [saved, ...lines]).join(' ');
}

function delayWarnings(nodes: readonly NodeView[]): readonly string[] {
  const offline = nodes.filter((node) => !isOnline(node));
  return offline.length === 0 ? [] : [`Offline, and changed only once back: ${namesOf(offline)}.`];
}
