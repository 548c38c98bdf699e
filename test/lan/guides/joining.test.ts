import { followGuides } from './follow.ts';
import { joining } from './scenes/joining.ts';

followGuides(Object.keys(joining));
