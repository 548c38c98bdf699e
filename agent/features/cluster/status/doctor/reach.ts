/** Probes a TCP port, and distinguishes a refused connection from a timeout. */
import { probePort } from '#mesh/transport/probe.ts';

export type Reach =
  | { readonly kind: 'open'; readonly tookMs: number }
  | { readonly kind: 'refused' }
  | { readonly kind: 'silent'; readonly waitedMs: number }
  | { readonly kind: 'unreachable'; readonly why: string };

/** Connects to a TCP port once, sends nothing, and returns the outcome. */
export async function reach(host: string, port: number, waitMs: number): Promise<Reach> {
  const result = await probePort({ host, port }, { connectMs: waitMs });
  if (result.kind === 'open') return { kind: 'open', tookMs: result.tookMs };
  return result.kind === 'unreachable' ? { kind: 'unreachable', why: explain(result.code) } : result;
}

function explain(code: string): string {
  switch (code) {
    case 'EHOSTUNREACH':
      return 'no host responds at this address (powered off, or on another network)';
    case 'ENETUNREACH':
      return 'there is no route to this network';
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return 'the host name cannot be resolved';
    case 'EACCES':
    case 'EPERM':
      return 'a local firewall rule blocks the connection';
    default:
      return code;
  }
}
