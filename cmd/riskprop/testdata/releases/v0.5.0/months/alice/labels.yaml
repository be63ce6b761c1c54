version: 1
columns: {id: Account No, label: Disposition, date: Activity End}
layout: DD/MM/YYYY
reported: [Escalated]
cleared: [Explained]
