// The queues of background jobs.
import type { Api } from '../../rest/api';
import type { JobQueue } from '../../rest/generated';

export interface JobScope {
  /** Covers the whole cluster. Only for its administrators. */
  all_tenants?: boolean;
}

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class Jobs {
  constructor(private readonly api: Api) {}

  async list({ all_tenants: all = false }: JobScope = {}): Promise<JobQueue[]> {
    return this.api.request('GET', all ? 'api/jobs?all_tenants=true' : 'api/jobs');
  }

  /** Ends the delays of waiting jobs and queues failed ones again, in one queue or in all. */
  async retry(selection: JobScope & { queue?: string } = {}): Promise<JobQueue[]> {
    return this.api.request('POST', 'api/jobs/retry', selection);
  }
}
