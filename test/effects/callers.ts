/** The kinds of principal, and how each makes a call. */
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { features } from '#agent/features.ts';
import { DeviceSession } from '#agent/features/interfaces/ui/device-session.ts';
import { Devices } from '#agent/features/interfaces/ui/devices.ts';
import { SESSION_MS, signSession } from '#agent/platform/authority/session.ts';
import type { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import type { SimMachine } from '../sim/agents/machine.ts';
import { sleep } from '../sim/agents/os/time.ts';
import type { Method } from './methods.ts';
import type { Standing } from './model.ts';

const PATIENCE_MS = 90_000;
const ENDLESS_MS = 300;

export interface Operator {
  readonly name: string;
  readonly role: string;
  readonly signer: Signer;
}

export interface Caller {
  readonly title: string;
  /** As events name it. */
  readonly name: string;
  readonly standing: Standing;
  readonly machine: SimMachine;
  /** Runs in the machine's agent. */
  connect(): Promise<{ api; rpc?; streams? }>;
}

export interface Call {
  readonly method: Pick<Method, 'name' | 'section' | 'isStream'>;
  readonly input: object;
  readonly body?: readonly unknown[] | undefined;
  readonly to?: string;
  readonly isEndless?: boolean | undefined;
}

export interface Result {
  /** For a stream, the items before its end or its error. */
  readonly output: unknown;
  readonly error: (Error & Partial<Pick<Fault, 'code' | 'lacking'>>) | undefined;
}

export function newSigner(): Signer {
  const crypto = createNodeCrypto();
  const key = crypto.signKey(randomBytes(32));
  return { publicKey: key.publicKey, sign: async (message) => crypto.sign(key, message) };
}

export const platformOf = ({ agent }: SimMachine, name = 'status') =>
  agent!.host.platformFor(features.find((feature) => feature.name === name)!);

const tokens = new Map<string, { token: Promise<string>; renewAt: number }>();

function tokenOf({ signer }: Operator, machine: SimMachine): Promise<string> {
  const { aid } = machine.agent!.node.ownStatus().self;
  const key = `${formatPublicKey(signer.publicKey)} ${aid}`;
  const now = Date.now();
  if ((tokens.get(key)?.renewAt ?? 0) < now)
    tokens.set(key, { token: signSession(signer, aid, now + SESSION_MS), renewAt: now + SESSION_MS / 2 });
  return tokens.get(key)!.token;
}

async function principalOf(operator: Operator, machine: SimMachine) {
  const login = { name: operator.name, role: operator.role, key: operator.signer.publicKey };
  return machine.agent!.host.authority.ofClient(login, await tokenOf(operator, machine));
}

/** The ways into an agent. The last two also reach its peers, as a modified agent could. */
export const connections = {
  socket: (machine: SimMachine, operator?: Operator) => async () => ({
    api: createClient(SOCKET_PATH, undefined, async () => operator && tokenOf(operator, machine)),
  }),
  permit: (ticket: string) => async () => ({
    api: createClient(SOCKET_PATH, undefined, async () => `permit:${ticket}`),
  }),
  page: (machine: SimMachine, device: Operator) => async () => {
    const platform = platformOf(machine, 'ui');
    const session = new DeviceSession(platform, new Devices(platform), formatPublicKey(device.signer.publicKey));
    session.token = await tokenOf(device, machine);
    return { api: session.client };
  },
  plugin: (machine: SimMachine, author: Operator) => async () => {
    const { authority, as } = platformOf(machine);
    return as(authority.ofAuthor(authority.sign(await principalOf(author, machine), 'greet'), 'greet', 'plugin greet'));
  },
  operator: (machine: SimMachine, operator: Operator) => async () =>
    platformOf(machine).as(await principalOf(operator, machine)),
  agent: (machine: SimMachine) => async () => platformOf(machine),
};

function send({ api, rpc, streams }, { method, input, body, to, isEndless }: Call, signal: AbortSignal) {
  async function* upload() {
    yield* body!.map((part) => (typeof part === 'string' ? Buffer.from(part) : part));
    if (isEndless) await sleep(2 * ENDLESS_MS);
  }
  const parts = body && upload();
  if (method.section === 'peer')
    return method.isStream
      ? streams.open(to, method.name, input, { signal, upload: parts })
      : rpc.call(to, method.name, input, { signal, timeoutMs: PATIENCE_MS });
  const options = { signal, timeoutMs: 0, ...(parts && { body: Readable.from(parts) }) };
  return api[method.isStream ? 'stream' : 'call'](method.name, input, options);
}

export async function attempt({ machine, connect }: Pick<Caller, 'machine' | 'connect'>, call: Call): Promise<Result> {
  const items: unknown[] = [];
  const stopping = new AbortController();
  const read = async () => {
    const response = send(await connect(), call, stopping.signal);
    if (!call.method.isStream) return response;
    // A sender may reuse its buffer.
    for await (const item of response) items.push(item instanceof Uint8Array ? Buffer.from(item) : item);
    return items;
  };
  const giveUp = async () => {
    await sleep(call.isEndless ? ENDLESS_MS : PATIENCE_MS);
    if (!call.isEndless) throw new Error('the call did not end');
    return items;
  };
  return machine.inAgent(() =>
    Promise.race([read(), giveUp()])
      .then(
        (output) => ({ output, error: undefined }),
        (error) => ({ output: items, error }),
      )
      .finally(() => stopping.abort()),
  );
}
