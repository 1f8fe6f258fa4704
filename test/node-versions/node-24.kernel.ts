import { describeMainJobs } from './main-jobs.ts'

describeMainJobs(24)
