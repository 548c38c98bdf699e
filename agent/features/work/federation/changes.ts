/** The changes to this mesh's federations. */
import * as z from 'zod';
import { defineChange, type Outcome, type Plan, type RunContext } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import type { FederationAnswer } from './contract.ts';
import { rightsWords } from './rights.ts';

type Site = FederationAnswer['sites'][number];
type Card = Pick<Site, 'aid' | 'fingerprint' | 'name' | 'doors'>;

const mesh = z.string().describe('its local name or its fingerprint');
const rights = z.array(z.string()).readonly().describe('all that it may use in this mesh');

export const createCard = defineChange({
  name: 'federation.card',
  summary: 'Create the card that identifies this mesh to another.',
  method: 'federation-card',
  input: z.strictObject({ doors: z.array(z.string()).readonly().describe('addresses, each as HOST:PORT') }),
  isDirect: true,
  plan: () => ({
    steps: [
      "print this mesh's card; the first card creates its federation identity and makes every node listen for other meshes",
    ],
    resolved: null,
  }),
  async run(_, { api, input: { doors } }) {
    const answer = await api.call('federation-card', { doors });
    const hints = [
      `fingerprint ${answer.fingerprint}; on the other mesh, run \`robonet federation add\` with this card`,
    ];
    if (doors.length === 0)
      hints.push(
        'The card has no address, so this mesh must connect to the other one. To include an address, add --door.',
      );
    return { message: answer.card, hints, result: answer };
  },
});

export const addMesh = defineChange({
  name: 'federation.add',
  summary: 'Federate with another mesh.',
  method: 'federation-add',
  input: z.strictObject({
    card: z.string().describe('its card, or the fingerprint of its pending request'),
    name: z.string().optional(),
    rights,
  }),
  async plan(input, { api }): Promise<Plan<Card>> {
    const card = await api.call('federation-read', { site: input.card });
    return planRights(api, { ...card, name: input.name ?? card.name }, input.rights);
  },
  async run(card, context) {
    const { api, input } = context;
    const outcome = await setRights({ ...card, name: input.name ?? card.name }, context);
    const hasAskedFirst = input.card.toUpperCase() === card.fingerprint;
    return { ...outcome, hints: hasAskedFirst ? [] : [await otherOwnersStep(api, card)] };
  },
});

export const allowMesh = defineChange({
  name: 'federation.allow',
  summary: 'Change the rights of another mesh.',
  method: 'federation-add',
  input: z.strictObject({ mesh, rights }),
  plan: async (input, { api }): Promise<Plan<Card>> => planRights(api, await knownSite(api, input.mesh), input.rights),
  run: (card, context) => setRights(card, context),
});

export const removeMesh = defineChange({
  name: 'federation.remove',
  summary: 'End a federation.',
  method: 'federation-remove',
  input: z.strictObject({ mesh }),
  async plan(input, { api }) {
    const { name, fingerprint, waiting } = await knownSite(api, input.mesh);
    return {
      steps: [`end the federation with "${name}" (${fingerprint})${droppedWords(waiting)}`],
      approval: await api.call('approvals.preview', { kind: 'act', operation: 'federation-delete', targets: [] }),
      resolved: { name, fingerprint, waiting },
    };
  },
  async run({ name, fingerprint, waiting }, { callApproved }) {
    await callApproved('federation-remove', { site: name });
    return {
      message: `The federation with "${name}" has ended${droppedWords(waiting)}.`,
      result: { name, fingerprint, exports: null },
    };
  },
});

export const changes = [createCard, addMesh, allowMesh, removeMesh];

async function planRights(
  api: ApiCaller,
  { aid, fingerprint, name, doors }: Card,
  exports: readonly string[],
): Promise<Plan<Card>> {
  return {
    steps: [`federate with "${name}" (${fingerprint}) and give it ${grantedWords(exports)}`],
    approval: await api.call('approvals.preview', { kind: 'act', operation: 'federation-create', targets: [] }),
    resolved: { aid, fingerprint, name, doors },
  };
}

async function setRights(
  { aid, fingerprint, name, doors }: Card,
  { input: { rights: exports }, callApproved }: RunContext<{ readonly rights: readonly string[] }>,
): Promise<Outcome<Pick<Site, 'name' | 'fingerprint' | 'exports'>>> {
  await callApproved('federation-add', { aid, name, doors, exports });
  return {
    message: `The mesh "${name}" (${fingerprint}) has ${grantedWords(exports)}.`,
    result: { name, fingerprint, exports },
  };
}

function grantedWords(exports: readonly string[]): string {
  return exports.length === 0 ? 'no rights in this mesh' : `these rights in this mesh: ${rightsWords(exports)}`;
}

function droppedWords(waiting: number): string {
  return waiting === 0 ? '' : `; ${String(waiting)} queued messages are dropped`;
}

async function otherOwnersStep(api: ApiCaller, { doors }: Card): Promise<string> {
  const { self } = await api.call('federation', {});
  const step =
    doors.length > 0 && self !== null
      ? `runs \`robonet federation add ${self.fingerprint}\``
      : "adds this mesh's card, which `robonet federation card --door HOST` prints";
  return `The meshes connect once both have added each other: the other owner ${step}.`;
}

async function knownSite(api: ApiCaller, name: string): Promise<Site> {
  const { sites } = await api.call('federation', {});
  const site =
    sites.find((known) => known.fingerprint === name.toUpperCase()) ??
    sites.find((known) => known.name.toLowerCase() === name.toLowerCase());
  if (site !== undefined) return site;
  const suggestion = nearest(name, sites.map((known) => known.name)); // oxfmt-ignore
  throw new Fault(
    ERROR_CODE.unknownFederatedMesh,
    `no mesh is called "${printable(name)}" here${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
  );
}
