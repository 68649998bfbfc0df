// The part of backgrounds that is loaded only when someone uses one.
export { startBackground } from '@plenary/client';

export { backgroundOf } from './choices';
