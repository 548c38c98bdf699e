import { dismissData, removeService, restartContainers, setOnNode, spreadApps } from './public/changes.ts';
import { deployService } from './public/deploy-change.ts';
import { confirmNode, prepareNode } from './public/node-changes.ts';

export const changes = [
  deployService,
  removeService,
  dismissData,
  setOnNode,
  spreadApps,
  restartContainers,
  confirmNode,
  prepareNode,
];
