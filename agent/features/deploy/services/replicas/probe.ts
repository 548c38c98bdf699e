/** Health checks. They connect only to this machine and its containers. */
import type { ServiceSpec } from '../public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Assignment } from '../records/records.ts';
import type { Supervisor } from './supervisor.ts';

const OUTPUT_CHARACTERS_MAX = 200;

/** Runs a replica's health checks. Returns why one failed, or null if all passed. */
export async function probe(
  assignment: Assignment,
  supervisor: Supervisor,
  readSecrets: () => Promise<Record<string, string>>,
): Promise<string | null> {
  const { port, health, healthCommand } = assignment.spec;
  if (port !== undefined) {
    const failure = await checkPort(supervisor, port, health);
    if (failure !== null) return failure;
    if (!(await supervisor.ownsPort(assignment.name, port))) return `another program listens on port ${String(port)}`;
  }
  if (healthCommand === undefined) return null;
  const { code, output } = await supervisor.exec(
    assignment,
    await readSecrets(),
    healthCommand,
    LIMITS.healthCommandMsMax,
  );
  if (code === 0) return null;
  // Every member can read a replica's status, and the output could hold a secret.
  const shown =
    Object.keys(assignment.spec.secrets).length > 0
      ? ''
      : (output.trim().split('\n').at(-1) ?? '').slice(0, OUTPUT_CHARACTERS_MAX);
  return `the health command ${code === null ? 'did not finish' : `exited with code ${String(code)}`}${shown === '' ? '' : `: ${shown}`}`;
}

/**
 * Checks a port, and its HTTP path `health` if there is one. Returns why the check failed, or null. The request is the
 * same whichever `address` serves the node's `port`.
 */
export async function checkPort(
  services: Pick<Supervisor, 'probe'>,
  port: number,
  health: ServiceSpec['health'],
  address: { readonly host: string; readonly port: number } = { host: '127.0.0.1', port },
): Promise<string | null> {
  const http = health === undefined ? undefined : { path: health, host: new URL(`http://127.0.0.1:${port}`).host };
  const { failure, status = 0 } = await services.probe({ ...address, http, timeoutMs: LIMITS.responseMsMax });
  if (failure !== null) return `port ${String(port)} does not respond (${failure})`;
  return health === undefined || (status >= 200 && status < 400) ? null : `GET ${health} returned ${String(status)}`;
}
