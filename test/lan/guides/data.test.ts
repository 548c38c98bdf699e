import { followGuides } from './follow.ts';
import { data } from './scenes/data.ts';

followGuides(Object.keys(data));
