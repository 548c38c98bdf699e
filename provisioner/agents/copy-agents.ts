/** Copies the bundled agents to the folder in which a provisioning node looks for them. */
import { createWriteStream, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { archOf } from '#provisioner/inspect/judge.ts';
import { archiveOf } from '#provisioner/plan/step.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { agentsFolderName, stateDir } from '#provisioner/target/paths.ts';
import type { AgentImages } from './agent-images.ts';

/** A shell command that prints the processor architecture if the disk of the folder `$1` has a gigabyte free. */
const PROBE = `[ "$(df -Pk "$1" | awk 'NR == 2 { print $4 }')" -gt 1048576 ] && uname -m`;
const RECEIVE = `umask 077; mkdir -p "$1" && cd "$1" || exit 1
cat > "$2.part" && [ "$(wc -c < "$2.part")" -eq "$3" ] && sync "$2.part" && mv "$2.part" "$2"
rm -f "$2.part"`;

export async function exportAgents(images: AgentImages, folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  for (const arch of images.available) {
    const image = await images.describe(arch);
    await pipeline(images.open(image), createWriteStream(join(folder, archiveOf(image).name)));
  }
}

/**
 * Copies the agent of the other processor architecture to the node that created the mesh. A failure is ignored, because
 * `robonet colonize on` reports the missing agent later.
 */
export async function leaveOtherAgents(images: AgentImages, root: Session, signal: AbortSignal): Promise<void> {
  try {
    const own = archOf((await root.run({ argv: ['sh', '-c', PROBE, 'sh', stateDir], signal })).stdout.trim());
    for (const arch of images.available.filter((each) => own !== null && each !== own)) {
      const image = await images.describe(arch);
      const { name, bytes } = archiveOf(image);
      const argv = ['sh', '-c', RECEIVE, 'sh', `${stateDir}/${agentsFolderName}`, name, String(bytes)];
      await root.run({ argv, stdin: images.open(image), timeoutMs: 2 * MINUTE, signal });
    }
  } catch (error) {
    if (!isFault(error)) throw error;
  }
}
