/** Every feature of the agent, each after those it requires. */
import { access } from './features/security/access/feature.ts';
import { actions } from './features/work/actions/feature.ts';
import { alerts } from './features/monitoring/alerts/feature.ts';
import { apply } from './features/maintenance/apply/feature.ts';
import { approvals } from './features/cluster/approvals/feature.ts';
import { apps } from './features/deploy/apps/feature.ts';
import { autoupdate } from './features/maintenance/autoupdate/feature.ts';
import { backups } from './features/maintenance/backups/feature.ts';
import { board } from './features/maintenance/board/feature.ts';
import { catalog } from './features/deploy/catalog/feature.ts';
import { changes } from './features/cluster/changes/feature.ts';
import { config } from './features/cluster/config/feature.ts';
import { discovery } from './features/cluster/discovery/feature.ts';
import { disks } from './features/maintenance/disks/feature.ts';
import { drills } from './features/security/drills/feature.ts';
import { federation } from './features/work/federation/feature.ts';
import { files } from './features/work/files/feature.ts';
import { forge } from './features/work/forge/feature.ts';
import { hardware } from './features/cluster/hardware/feature.ts';
import { holds } from './features/cluster/holds/feature.ts';
import { identity } from './features/cluster/identity/feature.ts';
import { images } from './features/deploy/images/feature.ts';
import { ingress } from './features/deploy/ingress/feature.ts';
import { kv } from './features/cluster/kv/feature.ts';
import { language } from './features/interfaces/language/feature.ts';
import { logs } from './features/monitoring/logs/feature.ts';
import { members } from './features/cluster/members/feature.ts';
import { metrics } from './features/monitoring/metrics/feature.ts';
import { network } from './features/maintenance/network/feature.ts';
import { nodes } from './features/maintenance/nodes/feature.ts';
import { objects } from './features/storage/objects/feature.ts';
import { onboarding } from './features/cluster/onboarding/feature.ts';
import { operations } from './features/cluster/operations/feature.ts';
import { pools } from './features/work/pools/feature.ts';
import { plugins } from './features/work/plugins/feature.ts';
import { queries } from './features/work/queries/feature.ts';
import { s3 } from './features/storage/s3/feature.ts';
import { secrets } from './features/security/secrets/feature.ts';
import { services } from './features/deploy/services/feature.ts';
import { sentinel } from './features/security/sentinel/feature.ts';
import { state } from './features/cluster/state/feature.ts';
import { status } from './features/cluster/status/feature.ts';
import { support } from './features/maintenance/support/feature.ts';
import { tasks } from './features/work/tasks/feature.ts';
import { terminal } from './features/work/terminal/feature.ts';
import { time } from './features/maintenance/time/feature.ts';
import { ui } from './features/interfaces/ui/feature.ts';
import { update } from './features/maintenance/update/feature.ts';
import { voice } from './features/interfaces/voice/feature.ts';
import { volumes } from './features/deploy/volumes/feature.ts';
import { voters } from './features/cluster/voters/feature.ts';
import { workflows } from './features/work/workflows/feature.ts';
import type { Feature } from './platform/feature.ts';

export const features: readonly Feature[] = [
  hardware,
  discovery,
  status,
  approvals,
  operations,
  changes,
  holds,
  secrets,
  voters,
  members,
  access,
  identity,
  sentinel,
  onboarding,
  state,
  kv,
  objects,
  s3,
  volumes,
  disks,
  network,
  time,
  images,
  tasks,
  metrics,
  queries,
  plugins,
  alerts,
  drills,
  config,
  logs,
  support,
  ingress,
  services,
  nodes,
  board,
  apps,
  catalog,
  terminal,
  pools,
  forge,
  files,
  actions,
  federation,
  workflows,
  backups,
  apply,
  language,
  voice,
  update,
  autoupdate,
  ui,
];
