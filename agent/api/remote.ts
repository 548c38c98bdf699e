/** Connects the API client to a node of a saved mesh. A command stays with the node that responded first. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { operatorSigner } from '#mesh/driver/operator-key.ts';
import { type MeshContext, updateContexts } from '#mesh/driver/operator/contexts.ts';
import { OPERATOR_LIMITS as LIMITS } from '#mesh/driver/operator/limits.ts';
import { ClosedEarly, type Login, login, type LoginOptions } from '#mesh/driver/operator/login.ts';
import type { KnownMember } from '#mesh/driver/operator/protocol.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Address, addressText, parseAddress } from '#mesh/membership/address-policy.ts';
import { ChannelPool } from './channel-pool.ts';
import type { Endpoint } from './client.ts';

/**
 * The delays between login attempts. A node accepts few handshakes from one address at a time, and parallel commands
 * share that limit.
 */
const RETRY_DELAYS_MS = [100, 400, 1_500];
const DISCOVERY_MS = 1_500;
const FAILURES_SHOWN = 5;

export async function remoteEndpoint(context: MeshContext, env: Environment): Promise<Endpoint> {
  const signer = await operatorSigner(env);
  const first = await reachAny(context, signer);
  const members = membersSeen(first, context.members);
  try {
    updateContexts(env, ({ contexts }) => ({
      contexts: contexts.map((each) => (each.meshId === context.meshId ? { ...each, members } : each)),
    }));
  } catch (error) {
    // A read-only home folder must not stop the command.
    if (!isFault(error)) throw error;
  }
  const member = members[0]?.name ?? addressText(first.address);
  const options = { signer, accepts: isAmong(members.slice(0, 1)), signal: new AbortController().signal };
  return {
    member,
    meshId: context.meshId,
    agent: new ChannelPool(first.channel, async () => (await loginPatiently(first.address, options)).channel),
  };
}

/** The member list to save after a login. The member that answered comes first, with the address that worked. */
export function membersSeen({ members, aid, address }: Login, before: readonly KnownMember[] = []): KnownMember[] {
  return members.map((member) => ({
    ...member,
    address:
      member.aid === aid
        ? addressText(address)
        : (member.address ?? before.find((old) => old.aid === member.aid)?.address ?? null),
  }));
}

function isAmong(members: readonly KnownMember[]): LoginOptions['accepts'] {
  return ({ aid, digests }) =>
    members.some(
      (member) =>
        member.aid === aidText(aid) &&
        (member.establishment === null || digests.map(hex).includes(member.establishment)),
    );
}

function addressesOf(members: readonly KnownMember[]): Address[] {
  return members.flatMap(({ address }) => parseAddress(address ?? '', MESH_PORT) ?? []);
}

async function reachAny({ name, meshId, members }: MeshContext, signer: Signer): Promise<Login> {
  const race = new AbortController();
  const { signal } = race;
  const failures = new Map<string, unknown>();
  const attempt = async (address: Address, turn: number): Promise<Login> => {
    if (turn > 0) await systemClock.sleep(Math.min(turn, 10) * LIMITS.nextMemberMs, { signal });
    try {
      const result = await loginPatiently(address, { signer, accepts: isAmong(members), signal });
      if (result.mesh.id === meshId && !signal.aborted) return result;
      result.channel.destroy();
      throw new Error('it belongs to another mesh');
    } catch (error) {
      failures.set(addressText(address), error);
      throw error;
    }
  };
  const firstOf = (addresses: readonly Address[]): Promise<Login | undefined> =>
    Promise.any(addresses.map(attempt)).catch(() => undefined);
  const refusal = (): Fault | undefined =>
    [...failures.values()].filter((error) => isFault(error)).find(({ code }) => code !== ERROR_CODE.nodeNotKnownMember);
  const verified = members.filter(({ mayStartWork }) => mayStartWork !== false);
  const unverified = members.filter(({ mayStartWork }) => mayStartWork === false);
  // An unverified member refuses most commands, so it must not replace a verified one that is only slow.
  let reached = (await firstOf(addressesOf(verified))) ?? (await firstOf(addressesOf(unverified)));
  const isOnLan = members.some(({ address }) => address !== null && !address.startsWith('127.'));
  if (reached === undefined && isOnLan && refusal() === undefined)
    reached = await firstOf((await discover(meshId)).filter((found) => !failures.has(addressText(found))));
  race.abort();
  if (reached !== undefined) return reached;
  const reasons = [...failures].slice(0, FAILURES_SHOWN).map(([address, error]) => `${address}: ${messageOf(error)}`);
  const next =
    'Check that the nodes have power and this computer is on the same network, or name a member with `robonet context add HOST`.';
  throw (
    refusal() ??
    new Fault(ERROR_CODE.agentNotRunning, `no member of ${name} can be reached (${reasons.join('; ')})`, { next })
  );
}

async function loginPatiently(address: Address, options: LoginOptions): Promise<Login> {
  for (const delayMs of RETRY_DELAYS_MS) {
    try {
      return await login(address, options);
    } catch (error) {
      if (!(error instanceof ClosedEarly)) throw error;
      await systemClock.sleep(delayMs * (1 + Math.random()), { signal: options.signal });
    }
  }
  return login(address, options);
}

/** Finds members whose addresses have changed. */
async function discover(meshId: string): Promise<readonly Address[]> {
  const { MdnsBrowser } = await import('#provisioner/discover/mdns/browser.ts');
  const { decodeTxt, ROBONET_SERVICE } = await import('#provisioner/discover/mdns/txt.ts');
  const { localInterfaces } = await import('#provisioner/network/local-interfaces.ts');
  const browser = new MdnsBrowser({ types: [ROBONET_SERVICE], onSeen: () => undefined, onProblem: () => undefined });
  try {
    await browser.useInterfaces(await localInterfaces());
    await systemClock.sleep(DISCOVERY_MS);
    return browser
      .services()
      .flatMap(({ txt, from, port }) =>
        decodeTxt(txt)?.meshTag === meshId.slice(0, 16) ? [{ host: from, port: port ?? MESH_PORT }] : [],
      );
  } finally {
    await browser.close();
  }
}
