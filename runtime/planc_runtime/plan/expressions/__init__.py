"""Expression trees and their evaluation."""
