/** Checks the limits that the services or workflows of an apply file exceed only together. Each one's own plan checks the others. */
import { inTerminal } from '#core/errors/advice.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { invalid } from '#agent/features/cluster/config/public/catalog.ts';
import { SERVICE_LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import { WORKFLOW_LIMITS } from '#agent/features/work/workflows/public/limits.ts';
import type { MeshFile } from './mesh-file.ts';

/** The services that `--prune` removes count too, because they go last. */
export async function checkServiceCount(client: AgentClient, file: MeshFile, signal: AbortSignal): Promise<void> {
  const { servicesMax } = SERVICE_LIMITS;
  const wanted = [...file.services.keys(), ...file.apps.keys()];
  const present = await client.call('services.list', {}, { signal });
  const count = new Set([...wanted, ...present.map(({ name }) => name)]).size;
  if (count <= servicesMax) return;
  throw invalid(
    `a mesh has at most ${String(servicesMax)} services and apps, and with this file it would have ${String(count)}`,
    wanted.length > servicesMax
      ? 'Remove some from the file.'
      : inTerminal(
          'First remove some that the file does not mention, with `robonet service stop` or `robonet app down`.',
        ),
  );
}

/** `saved` includes the schedules, and the workflows that `--prune` removes. */
export function checkWorkflowCount(wanted: readonly string[], saved: readonly string[]): void {
  const { savedMax } = WORKFLOW_LIMITS;
  const count = new Set([...wanted, ...saved]).size;
  if (count <= savedMax) return;
  throw invalid(
    `a mesh has at most ${String(savedMax)} workflows and schedules, and with this file it would have ${String(count)}`,
    inTerminal('Remove some from the file, or first remove saved ones with `robonet workflow remove`.'),
  );
}
