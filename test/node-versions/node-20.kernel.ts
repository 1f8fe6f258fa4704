import { describeMainJobs } from './main-jobs.ts'

describeMainJobs(20)
