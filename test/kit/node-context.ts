/** The context of one node, `ada`, for tests of a single part of `mesh/node`. The ledger is real; the log and the links are stubs. */
import { findMember } from '#mesh/admission/registry.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { electorateOf, type Ledger } from '#mesh/ledger/ledger.ts';
import { bytesFor, crypto, identityOf } from './identities.ts';
import { WALL } from './meshes.ts';
import { stub } from './stub.ts';

export function peerOf(name: string, more: object = {}) {
  const { established, signKey } = identityOf(name);
  const boot = { incarnation: 1, nonce: bytesFor(name, 16) };
  return { aid: established.aid, text: aidText(established.aid), boot, established, signKey, session: null, ...more };
}

const self = peerOf('ada');

/** `said` has the node's refusals, replies and events. `did` has its calls to `deps`. */
export function nodeWith(ledger: Ledger | null, { log = {}, mesh: meshFields = {}, node: nodeFields = {} } = {}) {
  const said: string[] = [];
  const did: string[] = [];
  const isVoter = (text: string): boolean => ledger?.registry.members.get(text)?.voter === true;
  const voters = [...(ledger?.registry.members.keys() ?? [])].filter(isVoter);
  const mesh =
    ledger &&
    stub({
      ...ledger.registry.mesh,
      ledger,
      version: ledger.version,
      registry: ledger.registry,
      approvals: ledger.approvals,
      electorate: electorateOf(ledger),
      isVoter,
      member: (text: string) => ledger.registry.members.get(text),
      removal: (text: string) => ledger.registry.removed.get(text),
      find: (who: string) => findMember(ledger.registry, who),
      log: stub({ decides: true, proposes: true, leader: null, commitIndex: 1, config: { voters }, isVoter, ...log }),
      ...meshFields,
    });
  const node = stub({
    crypto,
    self,
    mesh,
    now: { mono: 0, wall: WALL },
    peers: new Map(),
    contexts: new Map(),
    addresses: [],
    facts: { name: 'ada' },
    health: stub({ refused: null, contested: null }),
    dials: stub({ addressesOf: () => [] }),
    entropy: (count: number) => bytesFor('entropy', count),
    nameOf: (text: string) => ledger?.registry.members.get(text)?.name ?? 'a stranger',
    refuse: (_id: number, _code: string, text: string) => void said.push(`refused: ${text}`),
    event: (code: string) => void said.push(code),
    incident: (code: string) => void said.push(code),
    fx: stub({ reply: ({ kind }) => said.push(kind) }),
    ...nodeFields,
  });
  const deps = (fields: object = {}) => stub(fields, did);
  /** The calls to `deps` other than subscriptions. */
  const actions = (): string[] => did.filter((call) => !/\.(?:on|handle\w*|addCaller)$/.test(call));
  return { node, mesh, said, deps, actions };
}
