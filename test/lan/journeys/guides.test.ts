/** The guides that a new user follows first. */
import { followGuides } from '../guides/follow.ts';

followGuides(['getting-started', 'apps', 'pools']);
