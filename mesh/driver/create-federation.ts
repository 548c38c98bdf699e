/** Connects federation to a running node. */
import type { StatusView } from '#mesh/node/state/views.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import { TRUST_PROFILES } from '#mesh/trust/profiles.ts';
import { BorderKeeper } from './border-keeper.ts';
import type { BorderPort } from './border-port.ts';
import type { Environment } from './environment.ts';
import { FederationService } from './federation-service.ts';
import type { Federation } from './federation.ts';
import { BORDER_PORT } from './mesh-node-options.ts';
import type { MeshNode } from './mesh-node.ts';
import type { NodeLifecycle } from './node-lifecycle.ts';

type Member = Pick<MeshNode, 'handle' | 'request' | 'leaseMs'>;

export function createFederation(
  env: Environment,
  lifecycle: NodeLifecycle,
  node: Member,
): { readonly border: BorderKeeper; readonly federation: Federation } {
  const port = borderPortOf(env, lifecycle, node);
  const border = new BorderKeeper(port);
  const service = new FederationService(port, border, async (command) => lifecycle.loop.command(command));
  const { seats } = border;
  const methods = {
    'site.seat': seats.onKeyRequest,
    'site.sign': seats.onSign,
    'site.stand': seats.onStand,
    'site.card': service.onCard,
    'site.ask': service.onAsk,
    'site.task': service.onCall,
  };
  for (const [method, handler] of Object.entries(methods)) node.handle(method, handler, 'site');
  node.handle('site.view?', service.onView, 'read');
  return { border, federation: service };
}

function borderPortOf(env: Environment, lifecycle: NodeLifecycle, node: Member): BorderPort {
  const { loop } = lifecycle;
  const { transport, listenHosts, borderPort } = env.options;
  const mesh = (): StatusView['mesh'] => loop.swarm?.ownStatus().mesh ?? null;
  return {
    crypto: env.crypto,
    entropy: env.entropy,
    clock: env.clock,
    transport: transport ?? createTcpTransport(),
    handshakesPerSecond: 10,
    listenHosts,
    port: borderPort ?? BORDER_PORT,
    sites: () => loop.swarm?.sites() ?? null,
    voters: () => loop.swarm?.voters ?? [],
    leader: () => loop.swarm?.leader ?? null,
    leads: () => loop.swarm?.leads ?? false,
    hasLease: () => node.leaseMs() > 0,
    nodes: () => loop.swarm?.status().nodes ?? [],
    mesh: () => {
      const view = mesh();
      return view === null ? null : { name: view.name, profile: TRUST_PROFILES[view.trustProfile] };
    },
    self: () => (loop.swarm === null ? null : { aid: loop.swarm.self.aid, signKey: loop.swarm.self.signKey }),
    siteKeySeed: () => signingSeed(env, lifecycle),
    enter: async (change) => loop.command<undefined>({ kind: 'site', change }),
    call: async (who, method, body, timeoutMs) => node.request(who, method, body, timeoutMs),
    event: ({ code, severity, text, site }) => lifecycle.events.record(code, severity, text, { site }),
  };
}

/**
 * Returns the seed of this node's site signing key, creating and storing it on first use. The seed never leaves this
 * machine. If it is lost, the mesh only has to update its list of site signing keys.
 */
function signingSeed(env: Environment, lifecycle: NodeLifecycle): Uint8Array {
  const stored = lifecycle.storage.state?.document('seat');
  if (stored?.length === 32) return stored;
  const seed = env.entropy(32);
  lifecycle.persistOrThrow([{ kind: 'document', name: 'seat', record: seed }]);
  return seed;
}
