/** Every feature of the agent, each after those it requires. */
import { access } from './features/access/feature.ts';
import { actions } from './features/actions/feature.ts';
import { alerts } from './features/alerts/feature.ts';
import { apply } from './features/apply/feature.ts';
import { approvals } from './features/approvals/feature.ts';
import { apps } from './features/apps/feature.ts';
import { backups } from './features/backups/feature.ts';
import { config } from './features/config/feature.ts';
import { discovery } from './features/discovery/feature.ts';
import { drills } from './features/drills/feature.ts';
import { federation } from './features/federation/feature.ts';
import { files } from './features/files/feature.ts';
import { forge } from './features/forge/feature.ts';
import { hardware } from './features/hardware/feature.ts';
import { identity } from './features/identity/feature.ts';
import { images } from './features/images/feature.ts';
import { ingress } from './features/ingress/feature.ts';
import { kv } from './features/kv/feature.ts';
import { language } from './features/language/feature.ts';
import { logs } from './features/logs/feature.ts';
import { members } from './features/members/feature.ts';
import { metrics } from './features/metrics/feature.ts';
import { objects } from './features/objects/feature.ts';
import { onboarding } from './features/onboarding/feature.ts';
import { plans } from './features/plans/feature.ts';
import { pools } from './features/pools/feature.ts';
import { plugins } from './features/plugins/feature.ts';
import { queries } from './features/queries/feature.ts';
import { s3 } from './features/s3/feature.ts';
import { secrets } from './features/secrets/feature.ts';
import { services } from './features/services/feature.ts';
import { sentinel } from './features/sentinel/feature.ts';
import { state } from './features/state/feature.ts';
import { status } from './features/status/feature.ts';
import { tasks } from './features/tasks/feature.ts';
import { terminal } from './features/terminal/feature.ts';
import { ui } from './features/ui/feature.ts';
import { update } from './features/update/feature.ts';
import { voice } from './features/voice/feature.ts';
import { volumes } from './features/volumes/feature.ts';
import { voters } from './features/voters/feature.ts';
import { workflows } from './features/workflows/feature.ts';
import type { Feature } from './platform/feature.ts';

export const features: readonly Feature[] = [
  hardware,
  discovery,
  status,
  approvals,
  secrets,
  voters,
  members,
  access,
  sentinel,
  identity,
  onboarding,
  state,
  kv,
  objects,
  s3,
  volumes,
  images,
  tasks,
  metrics,
  queries,
  plugins,
  alerts,
  drills,
  config,
  logs,
  ingress,
  services,
  apps,
  terminal,
  pools,
  forge,
  files,
  actions,
  plans,
  workflows,
  backups,
  apply,
  language,
  voice,
  federation,
  update,
  ui,
];
