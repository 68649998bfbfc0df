// English texts for the attendance of a meeting.
import { counted, number, people } from '../../text/english';
import { translated } from '../../text/translation';

export const attendanceText = translated('attendance', {
  title: 'Attendance',
  attended: (count: number) => `Attended (${number(count)})`,
  absent: (count: number) => `Invited but absent (${number(count)})`,
  zone: (zone: string) => `Time zone: ${zone.replaceAll('_', ' ')}`,
  unlisted: (count: number) => `Not listed: ${people(count)} whose data was erased or has expired.`,
  nobody: 'Nobody is listed',
  downloadVisits: 'Download joins and leaves',
  columns: { name: 'Name', visits: 'Joined and left', total: 'Total time', engagement: 'Engagement' },
  roles: { host: 'Host', co_host: 'Co-host', presenter: 'Presenter' },
  guest: 'Guest',
  share: (percent: number) => `${number(percent)}%`,
  score: (points: number) => `${number(points)} of 100`,
  search: 'Search by name or address',
  series: {
    title: 'All dates',
    heading: (dates: number) => `Attendance on ${counted(dates, 'date')}`,
    hint: 'The minutes of each date. An empty cell means that the person was not expected.',
    attended: 'Attended',
    absent: 'Absent',
    order: 'Sort by',
    orders: { name: 'Name', absent: 'Most absent', attended: 'Most attended' },
  },
  moreVisits: (count: number) => `${number(count)} more`,
});
