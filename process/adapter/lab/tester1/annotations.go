// Package tester joins the lab's Persister since 2025. A solution's annotations become lines of its log.
package tester

import "time"

const (
	COLOR_INFO    = "info"
	COLOR_NEUTRAL = "neutral"
	COLOR_SUCCESS = "success"
	COLOR_FAILURE = "failure"
	COLOR_FAULT   = "fault"
	COLOR_USER    = "user"
)

func Annotate(tag, title, details string)                              { println(tag+":", title, details) }
func AnnotatePoint(tag, title, details string)                         { Annotate(tag, title, details) }
func AnnotatePointColor(tag, title, details, _ string)                 { Annotate(tag, title, details) }
func AnnotateContinuous(tag, title, details string)                    { Annotate(tag, title, details) }
func AnnotateContinuousColor(tag, title, details, _ string)            { Annotate(tag, title, details) }
func AnnotateContinuousEnd(string)                                     {}
func AnnotateInfo(title, details string)                               { println(title, details) }
func AnnotateInfoInterval(_ int64, title, details string)              { println(title, details) }
func AnnotateInterval(tag string, _ int64, title, details string)      { Annotate(tag, title, details) }
func AnnotateIntervalColor(tag string, _ int64, title, text, _ string) { Annotate(tag, title, text) }
func PostAnnotatorInfoInterval(_ int64, title, details string)         { println(title, details) }
func GetAnnotateTimestamp() int64                                      { return time.Now().UnixNano() }
func GetAnnotatorTimestamp() int64                                     { return time.Now().UnixNano() }
