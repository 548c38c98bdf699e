import { dismissData, moveApp, removeService, spreadApps } from './public/changes.ts';
import { restartContainers, setOnNode } from './public/replica-changes.ts';
import { deployService } from './public/deploy-change.ts';
import { confirmNode, prepareNode } from './public/node-changes.ts';
import { runSchedule } from './public/schedule-change.ts';

export const changes = [
  deployService,
  removeService,
  dismissData,
  setOnNode,
  spreadApps,
  moveApp,
  restartContainers,
  runSchedule,
  confirmNode,
  prepareNode,
];
