/** Uploads the compressed agent, which the host unpacks as it arrives. SSH's flow control is the only buffer. */
import { Transform } from 'node:stream';
import { pushTimeoutMs } from '#provisioner/execute/limits.ts';
import { mustRun, stagingOf, type HostRun } from '#provisioner/execute/run.ts';
import { pushScript } from '#provisioner/execute/target-scripts.ts';
import { archiveOf, type StepOf } from '#provisioner/plan/step.ts';

const reportIntervalMs = 200;

/** Uploads the agent to the staging folder, and reports the bytes sent and the average rate. */
export async function pushAgent(step: StepOf<'push-agent'>, run: HostRun): Promise<void> {
  const archive = archiveOf(step.image);
  const began = performance.now();
  let bytes = 0;
  let reportedAt = 0;
  const meter = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      bytes += chunk.length;
      const now = performance.now();
      if (now - reportedAt >= reportIntervalMs || bytes === archive.bytes) {
        reportedAt = now;
        const bytesPerSecond = Math.round((bytes * 1000) / Math.max(1, now - began));
        run.report({ kind: 'sent', bytes, bytesAll: archive.bytes, bytesPerSecond });
      }
      done(null, chunk);
    },
  });
  const source = run.openImage(step.image);
  source.on('error', (error) => meter.destroy(error));
  meter.on('close', () => source.destroy());
  await mustRun(run, 'receiving the agent', pushScript, [stagingOf(run), archive.tool], {
    stdin: source.pipe(meter),
    timeoutMs: pushTimeoutMs,
  });
}
