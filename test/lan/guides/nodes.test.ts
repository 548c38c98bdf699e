import { followGuides } from './follow.ts';
import { nodes } from './scenes/nodes.ts';

followGuides(Object.keys(nodes));
