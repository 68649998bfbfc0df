// English labels for the audit trail.
export const groups = { 'question.': 'Questions' };
export const actions = {
  'question.update': 'Answered or moderated a question',
  'question.delete': 'Deleted a question',
};
