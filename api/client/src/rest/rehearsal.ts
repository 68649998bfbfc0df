// The option with which a meeting is started or ended as a rehearsal.

export interface RehearsalOptions {
  /**
   * Before its start time, a single meeting stays scheduled when it is ended with this option. If it is started with
   * this option, it also returns to scheduled after it has been empty for two minutes.
   */
  keepScheduled?: boolean;
}

export function lifecyclePath(action: 'start' | 'end', { keepScheduled }: RehearsalOptions = {}): string {
  return keepScheduled === true ? `${action}?keep_scheduled=true` : action;
}
