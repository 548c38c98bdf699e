/** Shrinks the limits of the histories that steady use would take days to fill. Import it before the code that reads them. */
import { VOLUME_LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import { ALERT_LIMITS } from '#agent/features/monitoring/alerts/limits.ts';
import { LOG_LIMITS as STORED_LOG_LIMITS } from '#agent/features/monitoring/logs/public/limits.ts';
import { METRICS_LIMITS } from '#agent/features/monitoring/metrics/limits.ts';
import { OBJECT_LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import { POOL_LIMITS } from '#agent/features/work/pools/public/limits.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { WORKFLOW_LIMITS } from '#agent/features/work/workflows/public/limits.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { LOG_LIMITS as MESH_LOG_LIMITS } from '#mesh/consensus/limits.ts';
import { DRIVER_LIMITS } from '#mesh/driver/limits.ts';
import { STORE_LIMITS } from '#mesh/store/limits.ts';

const KIB = 1_024;

function shrink<Limits extends object>(limits: Limits, shorter: Partial<Record<keyof Limits, number>>): void {
  Object.assign(limits, shorter);
}

shrink(ALERT_LIMITS, { historyMax: 10 });
shrink(DRIVER_LIMITS, { eventFileBytesMax: 16 * KIB, eventsRecentMax: 100, journalBytesMax: 64 * KIB });
shrink(MESH_LOG_LIMITS, { keptBytesMax: 128 * KIB });
shrink(METRICS_LIMITS, { samplesKeptMs: MINUTE, flushMs: 20 * SECOND });
shrink(OBJECT_LIMITS, { auditMs: MINUTE, journalSlackBytes: 16 * KIB });
shrink(POOL_LIMITS, { resultsMax: 10 });
shrink(STORE_LIMITS, { historyBytesMax: 256 * KIB, checkpointBytes: 256 * KIB });
shrink(STORED_LOG_LIMITS, { keptMs: MINUTE, flushMs: 10 * SECOND });
shrink(TASK_LIMITS, { keptMax: 20 });
shrink(VOLUME_LIMITS, { minutelySnapshots: 1, tenMinutelySnapshots: 1, slackBytesMax: 512 * KIB });
shrink(WORKFLOW_LIMITS, { historyPerWorkflowMax: 5 });
